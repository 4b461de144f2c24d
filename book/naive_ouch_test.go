package book

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"
)

// naiveChain is an OUCH order together with its replacements, modelled on the text of the
// specification.
type naiveChain struct {
	*naiveOrder
	entered  Command
	lifetime int64 // ns
	number   uint32
	trimmed  bool
}

// naiveOUCH translates OUCH requests for the naive market, which is the tests' simple reference
// model. There, one lot is one share.
type naiveOUCH struct {
	*naive
	chains map[naiveID]*naiveChain // indexed by every UserRefNum that a chain has had
}

func (n *naiveOUCH) apply(c *Command) []Event {
	n.events, n.says, n.time = nil, nil, c.Time
	chain := n.chains[naiveID{c.Session, c.OrigID}]
	switch {
	case c.Kind == Tick:
		n.expire(len(n.orders))
	case c.Kind == Enter:
		n.enter(c)
		o := n.leads[naiveID{c.Session, c.ClientID}]
		n.chains[naiveID{c.Session, NumberID(uint32(c.InSeq))}] = &naiveChain{naiveOrder: o, entered: *c,
			lifetime: max(c.Expire-c.Time, 0), number: uint32(c.InSeq)}
	case chain == nil || chain.over:
	case c.Kind == Replace:
		n.replaceChain(chain, c)
	default:
		n.trim(chain, c)
	}
	return n.events
}

// trim executes an OUCH Cancel or Modify. The request's quantity is the order's new total,
// including the shares that are already filled.
func (n *naiveOUCH) trim(o *naiveChain, c *Command) {
	present, modifies := c.OrigID.Number() == o.number, c.Kind == Reduce
	if c.Qty != 0 && !present && o.trimmed {
		n.flow.saw("ignored under a former number")
		return
	}
	o.trimmed = o.trimmed || c.Qty != 0 && present
	switch {
	case modifies && ((c.Code == 'B') != (o.Side == Buy) || c.Qty > o.Qty+o.prevented):
	case c.Qty <= o.cum:
		n.takenOut(o.naiveOrder, UserRequest)
	case modifies || c.Qty < o.Qty:
		n.flow.saw(fmt.Sprintf("lowered: %v, by Modify: %v", o.Side, modifies))
		n.lower(o.naiveOrder, max(o.Qty-c.Qty, 0))
	}
}

func (n *naiveOUCH) replaceChain(chain *naiveChain, c *Command) {
	o, r := chain.naiveOrder, *c
	r.Price /= 100
	if c.Seconds&SaidDisplay == 0 && c.Conditions&Hidden == 0 {
		r.Display = chain.entered.Display
	}
	if c.Seconds&SaidConditions == 0 {
		r.Conditions |= chain.entered.Conditions & PostOnly
	}
	if c.TIF == GoodTillDate && c.Expire == 0 {
		r.Expire = o.Expire
		if chain.lifetime != 0 {
			r.Expire = n.time + chain.lifetime
		}
	}
	_, crosses := n.post(&naiveOrder{Command: Command{Instrument: 1, Side: o.Side, Conditions: PostOnly}}, r.Price)
	open, why := c.Qty-o.cum-o.prevented, NoReason
	switch {
	case c.Code != 0 && (c.Code == 'B') != (o.Side == Buy):
		why = UnsupportedOrder
	case open <= 0:
		why = UserRequest
	case c.TIF == GoodTillDate && r.Expire == 0:
		why = ExpireTimePast
	case r.Conditions&PostOnly != 0:
		why = crosses
	}
	n.flow.saw("replace: " + why.String())
	if why != NoReason {
		n.takenOut(o, why)
		return
	}
	n.flow.saw(fmt.Sprintf("replaced: hidden %v to %v", !o.visible(), r.Conditions&Hidden != 0))
	n.flow.saw(fmt.Sprintf("replaced: iceberg %v to %v", o.Display != 0, r.Display != 0))
	n.flow.saw(fmt.Sprintf("replaced: after a prevented trade %v", o.prevented != 0))
	chain.number, n.chains[naiveID{c.Session, NumberID(uint32(c.InSeq))}] = uint32(c.InSeq), chain
	was, minimum := o.visible(), int64(0)
	n.remove(o)
	if c.MinQty > o.cum {
		minimum = c.MinQty
	}
	n.lastRef++
	o.ref, o.Qty, o.Price, o.Conditions, o.Display, o.TIF, o.Expire = n.lastRef, o.cum+open, r.Price, r.Conditions,
		r.Display, r.TIF, r.Expire
	o.shown = min(o.Display, open)
	e := n.of(Replaced, o)
	if book, _ := n.opposite(o); len(book) > 0 || minimum > 0 || !o.canRest() || was != o.visible() {
		if was {
			n.feed(e, 'D')
		}
		n.arrive(o, minimum)
		return
	}
	n.rest(o)
	if was {
		n.part(e, o)
		n.feed(e, 'U')
	}
}

// randomOUCH returns a random OUCH request. An Enter or a Replace uses the given UserRefNum. Every
// request but an Enter refers to one of the session's recent UserRefNums.
func randomOUCH(r *rand.Rand, session uint16, number uint32, now int64) Command {
	c := Command{Protocol: OUCH, Session: session, Epoch: 1, Time: now, Qty: 1 + r.Int64N(30), Price: 95 + r.Int64N(10),
		OrigID: NumberID(number - r.Uint32N(min(number, 12)))}
	sometimes := func() bool { return r.IntN(5) == 0 }
	if r.IntN(4) == 0 {
		c.Kind, c.Price, c.Qty = Cancel, 0, c.Qty/2
		if r.IntN(2) == 0 {
			c.Kind, c.Code = Reduce, "BBSTE"[r.IntN(5)]
		}
		return c
	}
	c.InSeq, c.ClientID = uint64(number), NumberID(number)
	c.TIF = []TimeInForce{Day, Day, Day, GoodTillDate, GoodTillDate, ImmediateOrCancel}[r.IntN(6)]
	if c.TIF == GoodTillDate {
		c.Expire = now + (1+r.Int64N(5))*second
	}
	switch r.IntN(8) {
	case 0, 1:
		c.Conditions = Hidden
	case 2, 3:
		c.Display = 1 + r.Int64N(c.Qty)
	}
	if sometimes() {
		c.MinQty = 1 + r.Int64N(c.Qty)
	} else if c.TIF != ImmediateOrCancel && sometimes() {
		c.Conditions |= PostOnly
	}
	if r.IntN(2) == 0 {
		c.Kind, c.Instrument, c.Side, c.OrigID = Enter, 1, Side(r.IntN(2)), ClientID{}
		c.SelfTrade = []SelfTrade{SelfTradeAllowed, DecrementAndCancel, DecrementAndCancel, CancelOldest}[r.IntN(4)]
		c.ClientID.SetOptions(Options{uint32(c.Display), uint32(max(c.Expire-now, 0) / second), c.Conditions&PostOnly != 0})
		return c
	}
	c.Kind, c.Price = Replace, 100*c.Price
	if c.Display != 0 || sometimes() {
		c.Seconds |= SaidDisplay
	}
	if c.Conditions&PostOnly != 0 || sometimes() {
		c.Seconds |= SaidConditions
	}
	if sometimes() {
		c.Code = "BSTE"[r.IntN(4)]
	}
	if r.IntN(2) == 0 {
		c.Expire = 0
	}
	return c
}

// ofMatching formats the fields of an event that matching determines, for comparison.
func ofMatching(e *Event) string {
	return fmt.Sprintf("%v order=%d ref=%d %d@%d cum=%d open=%d shown=%d %v conditions=%d match=%d %q feed=%d%q", e.Kind,
		e.OrderID, e.Ref, e.Qty, e.Price, e.Cum, e.Leaves, e.Shown, e.TIF, e.Conditions, e.Match, e.Reason, e.FeedSeq, e.Feed)
}

// TestOUCHAgainstTheNaiveMarket sends random OUCH requests to the real market and to the naive
// market, and compares their events. It restores the real market from a snapshot now and then.
func TestOUCHAgainstTheNaiveMarket(t *testing.T) {
	const sessions = 4
	_, plain := openMarket(t, oracleLimits, 1, sessions)
	n := &naiveOUCH{plain, map[naiveID]*naiveChain{}}
	m := InitialMarket(oracleLimits)
	for _, c := range append(openingCommands(1, sessions), Command{Kind: RaiseBehaviour, Code: FiguresVersion}) {
		if c.Kind == AddSession || c.Kind == Logon {
			c.Protocol = OUCH
		}
		m.Apply(&c, nil)
	}
	r, now, numbers := rand.New(rand.NewPCG(1, 2)), second, [sessions + 1]uint32{}
	for step := range 20_000 {
		session := uint16(1 + r.IntN(sessions))
		numbers[session]++
		c := randomOUCH(r, session, numbers[session], now)
		if step%50 == 0 {
			now += second
			c = Command{Kind: Tick, Time: now}
		}
		got, want := m.Apply(&c, nil), n.apply(&c)
		for m.Unfinished() != 0 {
			got = m.Apply(&Command{Kind: Tick}, got)
		}
		var err error
		for i := range min(len(got), len(want)) {
			if a, b := ofMatching(&got[i]), ofMatching(&want[i]); a != b && err == nil {
				err = fmt.Errorf("event %d is\n%s\nin the naive market\n%s", i, a, b)
			}
		}
		if err = cmp.Or(err, m.check()); err != nil || len(got) != len(want) {
			t.Fatalf("step %d: %+v: %d events, the naive market has %d: %v", step, c, len(got), len(want), err)
		}
		if step%2000 == 1999 {
			m = restored(t, oracleLimits, m)
		}
	}
	for _, what := range []string{
		"replaced: hidden false to true", "replaced: hidden true to false", "replaced: iceberg false to true",
		"replaced: iceberg true to false", "replaced: after a prevented trade true", "ignored under a former number",
		"replace: " + UserRequest.String(), "replace: " + WouldTrade.String(), "replace: " + UnsupportedOrder.String(),
		fmt.Sprintf("lowered: %v, by Modify: true", Buy),
	} {
		if n.flow.times[what] == 0 {
			t.Errorf("this did not happen: %s", what)
		}
	}
}
