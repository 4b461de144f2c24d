package book

import "testing"

// A status request finds an order by its order id, whether the order is open or has ended. A
// restored market finds the same orders.
func TestOrdersAreFoundByTheirIDs(t *testing.T) {
	s, play := afterResets(t, 2)
	play("A enter a buy 3@1000 gtc; A enter b buy 5@1000 ioc; B enter c buy 7@1000 gtc; B enter d buy 9@1000 ioc")
	ask := func(order uint64) Event {
		c := s.command([]string{"A", "status", "-", "-"})
		c.OrigID, c.NextIn = ClientID{}, order
		return s.apply(c)[0]
	}
	check := func(when string, ended int64, otherwise Reason) {
		t.Helper()
		for _, m := range []*Market{restored(t, s.limits, s.m), s.m} {
			s.m = m
			if e := ask(1); e.Leaves != 3 || e.ClientID != name("a") {
				t.Errorf("%s, the open order: %s", when, s.event(&e))
			}
			if e := ask(2); e.Qty != ended || ended == 0 && e.Reason != otherwise {
				t.Errorf("%s, the order that has ended: %s", when, s.event(&e))
			}
			for order, why := range map[uint64]Reason{3: otherwise, 4: otherwise, 5: UnknownOrder} {
				if e := ask(order); e.OrderID != 0 || e.Reason != why {
					t.Errorf("%s, order %d is not the session's: %s", when, order, s.event(&e))
				}
			}
		}
	}
	check("today", 5, UnknownOrder)
	s.apply(Command{Kind: SealIDs})
	check("sealed", 5, UnknownOrder)
	sealed := restored(t, s.limits, s.m)
	s.apply(Command{Kind: ForgetIDs, InSeq: s.m.Sealed().Mark()})
	check("forgotten", 0, TooLateToCancel)
	s.m = sealed
	play("new-day DAY2")
	check("on the next day", 5, UnknownOrder)
}

// A snapshot keeps the account filter and the details of a mass cancel that is in progress.
func TestASweepKeepsItsAccount(t *testing.T) {
	s, play := afterResets(t, 2)
	described := func(fields string, words ...string) []Event {
		c := s.command(words)
		s.apply(Command{Kind: Describe, Session: c.Session, Epoch: c.Epoch, ClientID: name(fields)})
		c.Conditions = Described
		if c.Kind == MassCancel {
			c.OrigID = name("ONE")
		}
		return s.apply(c)
	}
	for i, fields := range []string{"1=ONE\x01", "1=ONE2\x01", "11=ONE\x01", "58=x\x011=ONE\x01", "1=ONE\x01"} {
		described(fields, "A", "enter", string(rune('a'+i)), "buy", "1@1000")
	}
	s.m.sweeps.sizes = sizes{piece: 1, end: 1}
	if events := described("50=DESK\x01", "A", "mass-cancel", "m", "s"); len(events) != 1 {
		t.Fatalf("%d events in the first piece", len(events))
	}
	s.m = restored(t, s.limits, s.m)
	var events []Event
	for s.m.Unfinished() != 0 {
		events = play("tick")
	}
	report := events[len(events)-1]
	if d, _ := s.m.Details().Get(report.Details()); report.Qty != 3 || s.m.Resting() != 2 || d.Fields != "50=DESK\x01" {
		t.Errorf("%s with %q, %d orders rest", s.event(&report), d.Fields, s.m.Resting())
	}
}
