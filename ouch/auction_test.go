package ouch

import (
	"testing"

	"exchange/book"
)

func TestAClientFollowsABrokenAndACorrectedTrade(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	buy := a.send(order('B', 500, 100_000))
	a.send(order('S', 100, 100_000))
	a.send(order('S', 50, 100_000))
	for _, step := range []struct {
		cancel   book.TradeCancel
		executed uint32
	}{{book.TradeCancel{Match: 1, Qty: 60}, 110}, {book.TradeCancel{Match: 2}, 60}, {book.TradeCancel{Match: 3}, 0}} {
		a.talk()
		v.record(step.cancel)
		a.talk()
		if o := a.Order(buy); o == nil || o.Open() != 350 || o.Executed != step.executed {
			t.Fatalf("after %+v the order is %+v", step.cancel, o)
		}
	}
}

// In cluster version 15, an order cannot be cancelled while its auction is being executed. The
// client gets a Cancel Reject, which counts as the answer to its request.
func TestCancelRejectAnswersTheRequest(t *testing.T) {
	v := newVenueOfVersion(t, book.TurnsVersion)
	for i := range v.markets {
		limits := book.Limits{Orders: venueLimits, ClientIDs: 100, PriceNodes: 2000, Instruments: 3, Participants: 4, Sessions: 8,
			Channels: 2, MaxQty: 1 << 30, EndAtOnce: 1}
		var err error
		v.markets[i], err = book.RestoreMarket(limits, v.markets[i].AppendSnapshot(nil))
		if err != nil {
			t.Fatal(err)
		}
	}
	v.addAccount("alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	v.decide(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseOpeningCall)})
	large := order('B', 500, 100_000)
	large.Tags.Set(TagUserRefIdx, 3)
	cancel := Request{Type: CancelOrder, UserRefNum: a.send(large), Tags: large.Tags}
	for range 10 {
		a.send(order('S', 1, 100_000))
	}
	a.talk()
	v.decide(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseContinuous)})
	a.talk()
	a.heard()
	a.send(cancel)
	a.talk()
	expect(t, a.heard(), "14 I 1 28:3")
	if a.Unanswered() != 0 || a.OrderIn(3, 1) == nil {
		t.Errorf("%d requests are unanswered, and the order is %+v", a.Unanswered(), a.OrderIn(3, 1))
	}
}
