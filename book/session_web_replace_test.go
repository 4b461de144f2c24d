package book

import (
	"fmt"
	"testing"
)

// webAmendment returns a REST amendment with its price in the instrument's units, or 0 to keep it.
func webAmendment(request, order string, qty, price int64) Command {
	c := Command{Kind: Replace, Protocol: Web, Session: webSession, InSeq: 78, Flags: PossResend, ClientID: name(request),
		OrigID: name(order), Qty: qty, Price: price}
	c.Say(AnyInstrument)
	if price == 0 {
		c.Say(KeepsPrice)
	}
	return c
}

// checkBlotters checks that the REST lists have the terms of each open order.
func (m *Market) checkBlotters() error {
	for slot := range m.orders.All {
		o := m.order(slot)
		if !m.sessions.All[o.Session].IsWeb() {
			continue
		}
		w, u := m.WebOrder(o.Session, o.ID, nil), m.ref.units(o.Instrument)
		if w == nil || w.Ended != 0 || w.ClientID != o.Name || w.Price != o.Price*u.tick || w.Qty != int64(o.Qty)*u.lot {
			return fmt.Errorf("order %d is listed as %+v", o.ID, w)
		}
	}
	return nil
}

func TestAWebOrderIsAmendedOnce(t *testing.T) {
	s := newWebStory(t)
	s.expect(webLimit("a", Sell, 5, 1000), "accepted 1")
	s.expect(webAmendment("~1", "a", 4, 0), "reduced 1")
	s.expect(webAmendment("~2", "a", 6, 100_150), "cancel-rejected 1 "+PriceOffTick.String())
	s.expect(webAmendment("~2", "a", 6, 100_100), "replaced 1")
	s.expect(webAmendment("~1", "a", 4, 0), "told 1")
	s.play("new-day DAY2")
	s.m = restored(t, s.limits, s.m)
	s.expect(webAmendment("~1", "a", 4, 0), "told 1")
	if o := s.order("a"); o.Price != 100_100 || o.Qty != 6 {
		t.Errorf("the order is listed as %+v", o)
	}
	s.play("B enter b buy 2@999")
	s.expect(webAmendment("~3", "a", 6, 99_900), "replaced 1; filled 1; rested 1")
	s.expect(webAmendment("~4", "a", 2, 0), "reduced 1")
	s.expect(webAmendment("~4", "a", 2, 0), "told 1")
	s.expect(webAmendment("~5", "a", 3, 0), "cancel-rejected 1 too late to cancel")
	s.expect(webAmendment("~6", "b", 3, 0), "cancel-rejected 0 unknown order")
	s.play("new-day DAY3")
	s.expect(webAmendment("~4", "a", 2, 0), "told 1")
}

func TestACopyOfARefusedAmendmentUndoesNoLaterOne(t *testing.T) {
	for version, answer := range map[int]string{
		SafeVersion: "replaced 1", EquityVersion: "cancel-rejected 1 " + DuplicateClientID.String(),
	} {
		s := newWebStoryUnder(t, version)
		s.expect(webLimit("a", Sell, 5, 1000), "accepted 1")
		halted := "cancel-rejected 1 " + InstrumentHalted.String()
		first, second := webAmendment("~1", "a", 6, 100_100), webAmendment("~2", "a", 6, 100_200)
		s.m.Apply(&Command{Kind: TradingAction, Instrument: 1, Code: StateHalted}, nil)
		s.expect(first, halted)
		s.expect(second, halted)
		s.m.Apply(&Command{Kind: TradingAction, Instrument: 1, Code: StateTrading}, nil)
		s.expect(second, "replaced 1")
		s.expect(webAmendment("~3", "a", 5, 100_000), "replaced 1") // The order has its first terms again.
		s.play("new-day DAY2")
		s.m = restored(t, s.limits, s.m)
		s.expect(second, "told 1")
		s.expect(first, answer)
	}
}

func TestACopyOfAResetEndsNoLaterFreeze(t *testing.T) {
	reset := func(id string) Command {
		return Command{Kind: ResetProtection, Protocol: Web, Session: webSession, ClientID: name(id), Flags: PossResend}
	}
	for version, once := range map[int]bool{SafeVersion: false, EquityVersion: true} {
		for _, newDay := range []bool{false, true} {
			s := newWebStoryUnder(t, version)
			s.expect(reset("~1"), "protection-reset 0")
			s.expect(reset("~1"), "protection-reset 0")
			limits := ProtectionLimits{Window: second, MaxQty: 1e8}
			wantEqual(t, NoReason, s.propose(SessionProtection{Participant: "FIRM", ProtectionLimits: limits}))
			if newDay {
				s.play("new-day DAY2")
			}
			s.expect(webLimit("a", Sell, 5, 1000), "accepted 1")
			s.play("B enter b buy 1@1000")
			s.m = restored(t, s.limits, s.m)
			if once {
				s.expect(reset("~1"), "protection-reset 0 "+DuplicateClientID.String())
			} else {
				s.expect(reset("~1"), "protection-reset 0")
			}
			wantEqual(t, once, s.m.Protection(webSession).Frozen)
			s.expect(reset("~2"), "protection-reset 0")
			wantEqual(t, false, s.m.Protection(webSession).Frozen)
		}
	}
}

func TestAWebStopIsAmended(t *testing.T) {
	s := newWebStory(t)
	stop := webLimit("a", Buy, 5, 1000)
	stop.Type, stop.StopPrice = StopLimit, 990
	s.expect(stop, "accepted 1")
	c := webAmendment("~1", "a", 5, 0)
	c.StopPrice = 99_500
	s.expect(c, "replaced 1")
	wantEqual(t, int64(99_500), s.order("a").StopPrice)
}

func TestAnOlderVersionAmendsNoWebOrder(t *testing.T) {
	s := newWebStoryUnder(t, SafeVersion-1)
	s.expect(webLimit("a", Sell, 5, 1000), "accepted 1")
	s.expect(webAmendment("~1", "a", 4, 0), "")
}

func TestAWebSessionIsProtected(t *testing.T) {
	s := newWebStory(t)
	limits := ProtectionLimits{Window: second, MaxQty: 1e8}
	wantEqual(t, NoReason, s.propose(SessionProtection{Participant: "FIRM", ProtectionLimits: limits}))
	s.expect(webLimit("a", Sell, 5, 1000), "accepted 1")
	s.play("B enter b buy 1@1000")
	wantEqual(t, ProtectionTripped, s.order("a").Reason)
	s.expect(webLimit("b", Sell, 5, 1000), "rejected 0 "+ProtectionTripped.String())
	s.expect(Command{Kind: ResetProtection, Protocol: Web, Session: webSession}, "protection-reset 0")
	s.expect(webLimit("b", Sell, 5, 1000), "accepted 3")

	// A participant can have protection before its first API key.
	wantEqual(t, NoReason, s.propose(SessionProtection{Participant: "OTHER", ProtectionLimits: limits}))
	wantEqual(t, limits, s.m.Protection(s.m.WebSession(2)).ProtectionLimits)
}
