package book

import "exchange/book/internal/trades"

// presentTermsAllow reports whether a correction may give a trade another price before cluster
// version 21. It judges by the limit price that an order has now, and lets a seller get up to
// slackPercent less than in the original trade.
func (m *Market) presentTermsAllow(t *trades.Trade, price, lots int64) bool {
	if price < t.Price {
		b, known := m.boundOf(t, Sell)
		if known && b.price == 0 && m.version.boundsCorrectionsByOrders() {
			return true
		}
		withinLimit := b.typ != Budget && b.price != 0 && price >= b.price
		return withinLimit || m.withinSlack(t, price)
	}
	b, known := m.boundOf(t, Buy)
	sum := b.notional - t.Price*int64(t.Qty) + price*lots
	switch {
	case !known:
		return false
	case b.typ == Budget:
		return sum <= b.price
	case b.price != 0:
		return price <= b.price
	}
	return m.unlimitedBuyerAllows(t, price, sum)
}
