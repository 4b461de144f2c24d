package web

import (
	"fmt"
	"math/big"
	"strings"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// fees serves GET /fees with the participant's fee rates for a product. Without a product_id, it
// returns the highest rates of all products, so that no order pays a higher rate than the answer
// shows.
func (g *Gateway) fees(dst []byte, c *call) ([]byte, *refusal) {
	product, bad := g.productFilter(c)
	if bad == nil {
		bad = c.params.refuseUnknown()
	}
	if bad == nil {
		bad = g.catchUp(c.login)
	}
	if bad != nil {
		return dst, bad
	}
	var rates book.FeeRates
	bad = g.readBatch(c, func(m *book.Market) {
		if participant := m.Session(c.session).Participant; product != nil {
			rates = book.AccountsOf(m).Rates(participant, product.number)
		} else {
			rates = book.AccountsOf(m).HighestRates(participant)
		}
	})
	text := func(rate int32) string { return fixedpoint.Format(int64(rate), book.FeeRateDecimals, 0) }
	return fmt.Appendf(dst, `{"maker_fee_rate":"%s","taker_fee_rate":"%s"}`, text(rates.Maker), text(rates.Taker)), bad
}

func (o *object) fee(name string, units int64) { o.decimal(name, units, o.product.Decimals.Fee(), 0) }

// feeRate writes a fill's fee divided by the fill's value. Clients compute the fee from this rate,
// so the rate must reflect the rounded fee, and can differ from the configured rate.
func (o *object) feeRate(name string, e *book.Event) {
	if e.Fee == 0 {
		o.text(name, "0")
		return
	}
	p := o.product
	value := big.NewInt(e.LastPrice * p.Tick * e.LastQty * p.Lot)
	digits := big.NewInt(int64(p.Decimals.Fee() - p.Decimals.Value()))
	value.Mul(value, new(big.Int).Exp(big.NewInt(10), digits, nil))
	rate := new(big.Rat).SetFrac(big.NewInt(e.Fee), value).FloatString(fixedpoint.MaxPlaces)
	o.text(name, strings.TrimSuffix(strings.TrimRight(rate, "0"), "."))
}

// largestOrder returns the error for an order that exceeds the product's maximum quantity.
func (p *product) largestOrder() *refusal {
	return invalid("quantity out of range: the size, or what the funds pay for, exceeds the largest order, which is %s",
		p.Quantity(p.LargestOrder(0)))
}

// cutAtLargest reports whether an order for an amount of money has stopped at the product's maximum
// quantity, with funds left over. This can happen when hidden orders offer more than the book
// displays.
func (p *product) cutAtLargest(o *book.WebOrder) bool {
	return o.Funds != 0 && o.Cum == p.LargestOrder(0) && o.Funds-o.Value >= o.Value/o.Cum*p.Lot
}
