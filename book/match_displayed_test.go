package book

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"exchange/internal/testnet"
)

// hiddenMarket is a market with two participants. FIRM has a FIX session and a REST session, and
// OTHER has one session.
type hiddenMarket struct {
	m   *Market
	ids int
}

const hiddenFIX, hiddenOther, hiddenWeb = 1, 2, 3

func (h *hiddenMarket) apply(c Command) []Event {
	h.ids++
	if c.Kind == Enter || c.Kind == Replace {
		c.ClientID, c.Epoch = name(fmt.Sprint("o", h.ids)), 1
	}
	if c.Kind == Enter {
		c.Instrument = 1
	}
	if c.Session == hiddenWeb {
		c.Protocol = Web
	}
	return h.m.Apply(&c, nil)
}

func (h *hiddenMarket) propose(r Record) {
	parts, _ := h.m.AppendRecord(nil, r, 0)
	for _, c := range parts {
		h.apply(c)
	}
}

// newHiddenMarket returns a random market. The generator named public decides everything that the
// participant FIRM can know, and the generator named secret decides the rest. The orders that FIRM
// can trade with are all on one side, at prices near 100 ticks.
func newHiddenMarket(side Side, public, secret *rand.Rand) *hiddenMarket {
	h := &hiddenMarket{m: InitialMarket(Limits{Orders: 32, ClientIDs: 64, PriceNodes: 128, Instruments: 1, Participants: 2, Sessions: 3})}
	for _, c := range []Command{{Kind: RaiseBehaviour, Code: NewestVersion},
		{Kind: AddParticipant, ClientID: name("FIRM")}, {Kind: AddParticipant, ClientID: name("OTHER")},
		{Kind: AddSession, ClientID: name("A"), OrigID: name("FIRM")}, {Kind: AddSession, ClientID: name("B"), OrigID: name("OTHER")},
		{Kind: SystemEvent, Code: 'Q'}, {Kind: Logon, Session: hiddenFIX, InSeq: 1}, {Kind: Logon, Session: hiddenOther, InSeq: 1}} {
		h.apply(c)
	}
	perhaps := func(value int64) int64 { return value * public.Int64N(2) }
	price := func(r *rand.Rand) int64 { return 100 + (r.Int64N(17)-4)*(2*int64(side)-1) }
	h.propose(InstrumentChange{InstrumentSpec: InstrumentSpec{Name: "ABC", Tick: 100, Lot: 1, ReferencePrice: perhaps(100 * 100)}})
	h.propose(APIKeyChange{APIKey: APIKey{"k", "FIRM", "{}"}})
	if public.IntN(2) == 0 {
		h.propose(exempt("OTHER"))
		h.propose(Transfer{"1", "FIRM", "USD", oneOf(public, "0.5", "1.04", "7", "1000"), false, "USD", "", false, false})
		h.propose(Transfer{"2", "FIRM", "ABC", oneOf(public, "3", "1000"), false, "USD", "", false, false})
	}
	// FIRM enters an order, so that the request under test (the probe) can be a Replace.
	h.apply(Command{Kind: Enter, Session: hiddenFIX, Side: 1 - side, Qty: 2, Price: 100 - 80*(2*int64(side)-1)})
	for range public.IntN(3) {
		c := Command{Kind: Enter, Session: uint16(1 + public.IntN(2)), Side: side, Price: price(public), Qty: 1 + public.Int64N(3)}
		if c.Session == hiddenOther {
			c.Display, c.Qty = c.Qty, c.Qty+1+secret.Int64N(50)
		}
		h.apply(c)
	}
	for range 2 { // the count is fixed, because order ids would reveal it
		c := Command{Kind: Enter, Session: hiddenOther, Side: side, Price: price(secret), Qty: 1 + secret.Int64N(50),
			Conditions: oneOf(secret, Hidden, Hidden, AllOrNone)}
		if secret.IntN(3) == 0 {
			c.Type, c.StopPrice = StopLimit, 500
		}
		h.apply(c)
	}
	h.propose(InstrumentRules{"ABC", "", InstrumentLimits{MaxQty: perhaps(20), MaxValue: perhaps(104 * 100 * 10), Collar: perhaps(600),
		DynamicCorridor: perhaps(400)}})
	return h
}

// probeOf returns a random request that must not reveal any hidden order. It avoids the cases that
// docs/reference/access.md lists as exceptions.
func probeOf(r *rand.Rand, side Side) Command {
	c := Command{Kind: Enter, Session: hiddenFIX, Side: side, Qty: oneOf[int64](r, 1, 10, 30), Price: 88 + r.Int64N(25),
		TIF: oneOf(r, Day, ImmediateOrCancel), SelfTrade: oneOf(r, SelfTradeAllowed, CancelNewest, CancelNewest, CancelOldest, DecrementAndCancel)}
	switch r.IntN(6) {
	case 0:
		c.Type, c.Price = MarketOrder, 0
	case 1:
		c.Type, c.Price = MarketToLimit, 0
	case 2, 3:
		c.Session, c.Type, c.TIF, c.Price = hiddenWeb, MarketOrder, ImmediateOrCancel, 0
		c.NextIn, c.Qty = oneOf[uint64](r, 99*100, 104*100, 1500*100, 1e9), c.Qty*r.Int64N(2)
	case 4:
		c = Command{Kind: Replace, Session: hiddenFIX, Qty: 2, Price: c.Price, NextIn: 1}
	}
	return c
}

// compareHiddenStates sends the same request to two markets that differ only in another firm's
// hidden orders. If the request trades in neither market, FIRM and the feed must get the same
// events from both.
func compareHiddenStates(saw map[string]int) error {
	for seed := range uint64(4000) {
		var answers [2][]Event
		side := Side(seed % 2)
		probe := probeOf(rand.New(rand.NewPCG(seed, 1)), 1-side)
		excepted := false
		for i := range answers {
			h := newHiddenMarket(side, rand.New(rand.NewPCG(seed, 2)), rand.New(rand.NewPCG(seed, uint64(3+i))))
			answers[i] = h.apply(probe)
			// One exception is allowed. A hidden order outside the price band starts a call phase
			// if the incoming order could rest, or could trade with a displayed order.
			shown, has := h.m.Best(1, side)
			mayCall := rests(probe.Type, probe.TIF) || has && h.m.venue.priceBand(&h.m.ref, 1).Has(shown)
			excepted = excepted || h.m.Trades() > 0 || mayCall && h.m.PhaseStatus(1).Phase.IsCall()
		}
		if excepted {
			continue
		} else if !slices.Equal(answers[0], answers[1]) {
			return fmt.Errorf("seed %d, %s:\n%s", seed, brief(probe), difference(answers[0], answers[1]))
		}
		for _, e := range answers[0] {
			saw[fmt.Sprintf("%v: %v", e.Kind, e.Reason)]++
		}
	}
	return nil
}

func TestAnswersDoNotDependOnHiddenOrders(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	saw := map[string]int{}
	if err := compareHiddenStates(saw); err != nil {
		t.Fatal(err)
	}
	mustHaveSeen(t, saw, each(fmt.Sprintf("rejected: {%v;%v;%v;%v}", InsufficientFunds, AboveMaxQty, AboveMaxValue, OutsideCollar))...)
	mustHaveSeen(t, saw, each(fmt.Sprintf("cancelled: {%v;%v;%v;%v}", NoLiquidity, SelfTradePrevented, OutsideCollar, CallBegan))...)
	mustHaveSeen(t, saw, "replaced: ")
}
