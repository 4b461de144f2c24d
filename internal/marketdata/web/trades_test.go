package web

import (
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/marketdata/ws"
)

func TestAListOfTradesSaysWhereItEnds(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 2*ws.TradesKept, 1000)
	for range ws.TradesKept + 50 {
		v.order(book.Sell, 1, 1000)
	}
	r := v.replica(nil)
	const why = "only the last 1000 trades of a product are kept here, from trade_id 51 on"
	for _, test := range []struct {
		query          string
		status, trades int
		marked         bool
	}{
		{"", 200, 1000, true},
		{"?limit=600", 200, 600, false},
		{"?limit=600&after=451", 200, 400, true},
		{"?after=51", 400, 0, false},
		{"?after=20&before=10", 400, 0, false},
		{"?before=49", 200, 1000, true},
		{"?before=50", 200, 1000, false},
		{"?before=1050", 200, 0, false},
		{"?after=1", 200, 0, false},
	} {
		status, body, header := r.get("/products/ABC-USD/trades" + test.query)
		trades, marked := strings.Count(body, `"trade_id":`), strings.HasPrefix(header.Get("Trades-Missing"), why)
		if status != test.status || trades != test.trades || marked != test.marked ||
			status == 400 && !strings.Contains(body, why) {
			t.Errorf("%q: status %d, %d trades, marked %v: %.120s", test.query, status, trades, marked, body)
		}
	}
}
