package admin

import (
	"fmt"
	"testing"

	"exchange/book"
)

// ticking does what a leader does while an operator waits.
type ticking struct{ *oneMarket }

func (r ticking) Read(f func(*book.Market, bool)) error {
	for r.Unfinished() != 0 {
		r.apply(book.Command{Kind: book.Tick, Time: r.Time()})
	}
	if session := r.NextDay(); session != "" {
		r.apply(ScheduledDay(session))
	} else if r.Phase() == book.EndOfMarketHours {
		r.apply(EndOfDay(r.Market, nil)...)
	}
	return r.oneMarket.Read(f)
}

func TestTheDayWaitsForAClosingAuctionBehindManyExpiries(t *testing.T) {
	for _, route := range []string{"new-day?request_id=a", "end-day?yes=true"} {
		r := openMarket()
		limits := r.cfg
		limits.Limits.Orders, limits.Limits.ClientIDs = 2000, 2000
		r.Market = book.InitialMarket(limits.BookLimits())
		opened := r.log
		r.log = nil
		r.apply(opened...)
		r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX},
			book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseClosingCall)})
		enter := func(side book.Side, price int64, tif book.TimeInForce, expire int64) {
			r.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: r.Session(1).Epoch, InSeq: r.Session(1).NextIn,
				Instrument: 1, Side: side, Type: book.Limit, TIF: tif, Expire: expire, Price: price, Qty: 1,
				ClientID: book.MakeClientID(fmt.Sprint(r.Index()))})
		}
		enter(book.Buy, 1000, book.OnClose, 0)
		enter(book.Sell, 1000, book.Day, 0)
		for range 500 {
			enter(book.Buy, 900, book.GoodTillDate, 5)
		}
		r.apply(book.Command{Kind: book.Tick, Time: 5})
		if err := serve(t, ticking{r}, route); err != nil {
			t.Fatal(route, err)
		}
		if last := r.Bands(1).Reference; last != 1000 {
			t.Errorf("%s: the closing price is %d", route, last)
		}
	}
}
