package connect

import (
	"slices"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
)

// quotingSession is a FIX session that notes the texts of its failures.
type quotingSession struct {
	*Session[*fix.Initiator]
	*wire
	failures []string
}

func newQuotingSession(version *fix.Version) *quotingSession {
	q := new(quotingSession)
	q.Session = NewFIX(Options{Credentials: own, Version: version, OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) {
		if m.Reason != -1 {
			q.failures = append(q.failures, m.ClOrdID.Text()+"/"+m.OrigClOrdID.Text()+": "+m.Text)
		}
	}})
	q.wire = logOnAt(newVenue(&plan{protocol: book.FIX, version: version}), q.Session)
	return q
}

func (q *quotingSession) quote(entry fix.Quote) {
	entry.Symbol = []byte("ABC")
	q.Initiator.MassQuote(q.wire.now, &fix.Quotes{ID: []byte("q"), Entries: []fix.Quote{entry}})
}

func (q *quotingSession) expect(t *testing.T, quotes int, failures ...string) {
	t.Helper()
	for range 3 {
		q.turn(q.Session)
	}
	if q.market.Quotes() != quotes || !slices.Equal(q.failures, failures) {
		t.Errorf("%d quotes and the failures %q, want %d and %q", q.market.Quotes(), q.failures, quotes, failures)
	}
	q.failures = nil
}

var bothSides = fix.Quote{BidPx: 9_9800, BidSize: 10, OfferPx: 10_0200, OfferSize: 10}

func TestQuotesInEachVersion(t *testing.T) {
	for _, version := range []*fix.Version{fix.FIX42, fix.FIX44, fix.FIX50SP2} {
		t.Run(version.Name, func(t *testing.T) {
			q := newQuotingSession(version)
			empty := len(q.Initiator.AppendState(nil))
			q.quote(bothSides)
			q.expect(t, 2)
			if size := len(q.Initiator.AppendState(nil)); size != empty {
				t.Errorf("the state has grown from %d to %d bytes, although the message is answered", empty, size)
			}
			q.quote(fix.Quote{ID: []byte("e"), BidPx: 9_9850, BidSize: 10, KeepOffer: true})
			q.expect(t, 1, "q/e: entry e, bid in ABC: price is not a multiple of the tick size")
			q.Initiator.QuoteCancel(q.wire.now, []byte("c"), []byte("NONE"))
			q.expect(t, 1, "c/NONE: NONE: unknown instrument")
			q.Initiator.QuoteCancel(q.wire.now, []byte("c"))
			q.expect(t, 0)
		})
	}
}

func TestQuotesThatHaveWaitedStayOutOfTheBook(t *testing.T) {
	// A message waits either for the next connection, or for the answer to its Logon.
	for _, duringLogon := range []bool{false, true} {
		for _, waits := range []time.Duration{100 * time.Millisecond, 2 * time.Second} {
			q := newQuotingSession(nil)
			q.hangUp()
			q.serve(func(n int) int { return n })
			q.Initiator.Hangup(q.wire.now)
			q.wire = q.accept()
			if duringLogon {
				q.protocol.connect(q.wire.now)
			}
			q.quote(bothSides)
			q.wire.now += int64(waits)
			if !duringLogon {
				q.protocol.connect(q.wire.now)
			}
			if waits < time.Second {
				q.expect(t, 2)
			} else {
				q.expect(t, 0, "q/: "+book.QuoteResent.String())
			}
		}
	}
}

func TestAHungProgramLosesItsQuotesWithoutCancelOnDisconnect(t *testing.T) {
	for _, moves := range []bool{false, true} {
		q := newQuotingSession(nil)
		q.quote(bothSides)
		q.expect(t, 2)
		if moves { // The replica fails, and the new connection has the quotes without sending any.
			q.fail()
			q.Initiator.Hangup(q.wire.now)
			q.wire = logOnAt(q.venue, q.Session)
			q.expect(t, 2)
		}
		p := slowProgram{wire: q.wire, protocol: q.protocol}
		p.pass(3500 * time.Millisecond)
		before := q.market.Quotes()
		p.pass(time.Second)
		if before != 2 || q.market.Quotes() != 0 {
			t.Errorf("moved: %v; %d quotes after 3.5 s, and %d after 4.5 s", moves, before, q.market.Quotes())
		}
	}
}

func TestAnOrderCanBePostOnlyOrPreventASelfTrade(t *testing.T) {
	q := newQuotingSession(nil)
	q.quote(bothSides)
	order := fix.Order{ClOrdID: []byte("post"), Symbol: []byte("ABC"), Price: 10_0200, Qty: 1, PostOnly: true}
	q.Initiator.NewOrderSingle(q.wire.now, &order)
	q.expect(t, 2, "post/: post only, but would trade")
	order.ClOrdID, order.PostOnly, order.SelfTrade = []byte("take"), false, book.CancelOldest
	q.Initiator.NewOrderSingle(q.wire.now, &order)
	q.expect(t, 1)
	if q.market.Trades() != 0 {
		t.Error("the session has traded with itself")
	}
}
