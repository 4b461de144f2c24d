package admin

import (
	"fmt"
	"io"
	"maps"
	"net/url"

	"exchange/book"
)

// Question returns what a person should be asked before an operation that cannot be taken back;
// empty: nothing. perform sends a request that changes nothing.
type Question func(request url.Values, perform func(*Operation, url.Values) (Answer, error)) (string, error)

// farPercent is how far from its trade's price a correction may be without a question.
const farPercent = 10

func askBeforeCorrection(o *Operation) *Operation {
	o.Question = func(request url.Values, perform func(*Operation, url.Values) (Answer, error)) (string, error) {
		if request.Get("dry_run") == "true" || !request.Has("price") {
			return "", nil
		}
		request = maps.Clone(request)
		request.Set("dry_run", "true")
		answer, err := perform(o, request)
		if err != nil {
			return "", err
		}
		return answer.(*TradeChange).Doubt, nil
	}
	return o
}

// doubt says why a correction may be a typing error; empty: it looks right.
func (e *tradeEdit) doubt(tick int64) string {
	was, is := e.trade.Price*tick, e.record.Price
	if is == 0 || max(is-was, was-is) <= was*farPercent/100 {
		return ""
	}
	return fmt.Sprintf("trade %d was at %s, and %s is more than %d %% from that",
		e.trade.Match, e.result.Trade.Price, e.price, farPercent)
}

func askBeforeEndOfDay(_ url.Values, perform func(*Operation, url.Values) (Answer, error)) (string, error) {
	const advice = "; exchange admin new-day keeps them"
	answer, err := perform(countGoodTill, url.Values{})
	if err != nil { // an older leader cannot count them
		return "all good-till orders would be cancelled" + advice, nil
	}
	if n := answer.(*goodTillOrders).Orders; n > 0 {
		return fmt.Sprintf("good-till orders are open, and %s would be cancelled%s", orders(n), advice), nil
	}
	return "", nil
}

type goodTillOrders struct {
	Orders int64 `json:"orders"`
}

func (a *goodTillOrders) Print(out io.Writer) { fmt.Fprintln(out, orders(a.Orders)) }

// countGoodTill is no command: end-day asks it first.
var countGoodTill = &Operation{Name: "good-till-orders", ReadOnly: true,
	NewAnswer: func() Answer { return new(goodTillOrders) },
	Serve: func(r Replica, _ url.Values) (any, error) {
		a := new(goodTillOrders)
		count := func(o book.RestingOrder) bool {
			if o.TIF == book.GoodTillCancel || o.TIF == book.GoodTillDate {
				a.Orders++
			}
			return true
		}
		return a, reading(r).Pieces(func(m *book.Market) int { return 2 * m.NumInstruments() }, func(m *book.Market, i int) {
			number, side := uint16(1+i/2), book.Side(i%2)
			m.EachResting(number, side, count)
			for _, o := range m.HeldOrders(number, side, m.WaitingOrders(number, side, nil)) {
				count(o)
			}
		})
	}}
