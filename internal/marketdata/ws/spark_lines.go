package ws

import "math"

// sparkHours is how many hours a spark line covers.
const sparkHours = 24

// AppendSparkLines appends the JSON answer to /products/spark-lines. For each product id, it has
// the hourly candles of the 24 hours up to the product's last trade, in the format of
// AppendCandles.
func (m *Market) AppendSparkLines(dst []byte) []byte {
	const hour = 3600
	dst = append(dst, '{')
	for i, p := range m.Products() {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(append(append(dst, '"'), p.ID...), `":`...)
		dst = m.AppendCandles(dst, p, hour, p.trade.Time/1e9-sparkHours*hour, math.MaxInt64)
	}
	return append(dst, '}')
}
