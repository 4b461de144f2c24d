package server

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/marketdata/web"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// wantPrice checks the reference price of ABC, in cents, that each replica has for FIX and REST.
func (d *tradingDays) wantPrice(when string, cents int64) {
	d.t.Helper()
	for i, r := range d.replicas {
		s, directory := r.servedFeed(), r.entry.Directory()
		server := web.New(web.Source{Feed: s.Store, Session: s.Name, Earlier: s.Earlier, Cancels: s.Cancels, Log: zerolog.Nop(),
			Instrument: func(symbol string) book.InstrumentSpec { return directory.TermsOnFeed(symbol).InstrumentSpec },
			Decided:    func() (uint64, int64) { return s.Store.Next() - 1, d.now.UnixNano() }}, d.cfg.Web)
		c := new(fasthttp.RequestCtx)
		c.Request.SetRequestURI("/products/ABC-USD")
		server.Handle(c)
		want := fmt.Sprintf(`"reference_price":"%d.%02d"`, cents/100, cents%100)
		if product := string(c.Response.Body()); !strings.Contains(product, want) {
			d.t.Errorf("%s, replica %d lacks %s: %s", when, i, want, product)
		}
		if got := directory.Listing(1).ReferencePrice; got != cents*100 {
			d.t.Errorf("%s, replica %d has %d for FIX, want %d", when, i, got, cents*100)
		}
	}
}

func TestClientsGetTheReferencePriceInEffect(t *testing.T) {
	d := openTradingDays(t, book.NewestVersion)
	m := d.replicas[0].market
	record := func(r book.Record) {
		commands, err := m.AppendRecord(nil, r, 0)
		if err != nil {
			t.Fatal(err)
		}
		d.give(commands...)
	}
	givePrice := func(cents int64) {
		spec := m.InstrumentEntry(1).InstrumentSpec
		spec.ReferencePrice = cents * 100
		record(book.InstrumentChange{InstrumentSpec: spec, Op: book.OpChange})
	}
	givePrice(5000)
	d.wantPrice("at the listing", 5000)
	d.trade(1, 5400)
	d.trade(1, 5900)
	d.wantPrice("after two trades", 5900)
	d.load(bareReplica(d.cfg), d.state)
	d.wantPrice("after a transfer of the state", 5900)
	record(book.TradeCancel{Match: m.LastMatch()})
	d.wantPrice("after a trade cancel", 5400)
	d.newDay(0)
	d.wantPrice("on the next day", 5400)
	givePrice(5100)
	d.wantPrice("after a new price", 5100)
	d.give(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseIntradayCall)})
	d.trade(1, 5200)
	d.wantPrice("during a call phase", 5100)
	d.give(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseContinuous)}, book.Command{Kind: book.Tick})
	d.wantPrice("after an auction", 5200)
}
