package book

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// naiveReference models the rules of reference data, written from docs/reference/book alone. It
// identifies entries by name, and keeps orders in real prices and quantities, without internal
// numbers, ticks or lots. It does no matching. It follows the market's reports, and predicts what
// each change of reference data must do to the orders.
type naiveReference struct {
	instruments map[string]*naiveInstrument
	firms       map[string]bool
	sessions    map[string]SessionSpec
	orders      map[uint64]*trueOrder // indexed by order id; includes orders that have ended
	halted      bool
}

type naiveInstrument struct {
	tick, lot, nextTick, nextLot int64
	halted                       bool
}

// trueOrder is an order's state according to its last report.
type trueOrder struct {
	instrument, session, firm string
	price, stop, qty, cum     int64
	value                     int64
	open, trails              bool
	// The field ends is the reason with which the order must be cancelled, unless something else
	// ends the order first.
	ends Reason
}

func (n *naiveReference) open(of func(*trueOrder) bool) (all []*trueOrder) {
	for _, o := range n.orders {
		if o.open && of(o) {
			all = append(all, o)
		}
	}
	return all
}

func (n *naiveReference) end(why Reason, of func(*trueOrder) bool) {
	for _, o := range n.open(of) {
		o.ends = cmp.Or(o.ends, why)
	}
}

// change applies a change of reference data to the model, and returns the answer that the market
// must give.
func (n *naiveReference) change(r Record) Reason {
	fault := func(op Op, exists bool) Reason {
		if exists && op == OpAdd {
			return EntryExists
		} else if !exists && (op == OpChange || op == OpRemove) {
			return NoSuchEntry
		}
		return NoReason
	}
	switch r := r.(type) {
	case InstrumentChange:
		in, its := n.instruments[r.Name], func(o *trueOrder) bool { return o.instrument == r.Name }
		switch why := fault(r.Op, in != nil); {
		case why != NoReason:
			return why
		case r.Op == OpRemove:
			delete(n.instruments, r.Name)
			n.end(InstrumentRemoved, its)
		case in == nil:
			n.instruments[r.Name] = &naiveInstrument{r.Tick, r.Lot, r.Tick, r.Lot, false}
		case len(n.open(its)) == 0:
			in.tick, in.lot = r.Tick, r.Lot
			fallthrough
		default:
			in.nextTick, in.nextLot = r.Tick, r.Lot
		}
	case ParticipantChange:
		if why := fault(r.Op, n.firms[r.Name]); why != NoReason {
			return why
		}
		n.firms[r.Name] = r.Op != OpRemove
		if r.Op == OpRemove {
			maps.DeleteFunc(n.sessions, func(_ string, s SessionSpec) bool { return s.Participant == r.Name })
			n.end(ParticipantRemoved, func(o *trueOrder) bool { return o.firm == r.Name })
		}
	case SessionChange:
		was, exists := n.sessions[r.Name]
		its := func(o *trueOrder) bool { return o.session == r.Name }
		switch why := fault(r.Op, exists); {
		case why != NoReason:
			return why
		case r.Op == OpRemove:
			delete(n.sessions, r.Name)
			n.end(SessionRemoved, its)
		case !n.firms[r.Participant]:
			return UnknownParticipant
		case exists && was.Participant != r.Participant:
			n.end(SessionMoved, its)
			fallthrough
		default:
			n.sessions[r.Name] = r.SessionSpec
		}
	}
	return NoReason
}

// inUnits returns the order that a report describes, in real prices and quantities.
func inUnits(m *Market, e *Event) trueOrder {
	in, s := m.InstrumentEntry(e.Instrument), m.SessionEntry(e.Session)
	return trueOrder{instrument: in.Name, session: s.Name, firm: s.Participant, price: e.Price * in.Tick, stop: e.StopPrice * in.Tick,
		qty: e.Qty * in.Lot, cum: e.Cum * in.Lot, value: e.Notional * in.Tick * in.Lot, open: e.Leaves > 0, trails: trailing.has(e.Type)}
}

// report checks a report against the earlier reports of its order.
func (n *naiveReference) report(m *Market, e *Event) error {
	o, now := n.orders[e.OrderID], inUnits(m, e)
	if e.Kind == Accepted && o == nil {
		in, s := n.instruments[now.instrument], n.sessions[now.session]
		if in == nil || in.halted || n.halted || s.Participant != now.firm || now.price%in.tick != 0 || now.qty%in.lot != 0 {
			return fmt.Errorf("%+v is accepted in %+v from %+v", now, in, s)
		}
		n.orders[e.OrderID] = &now
		return nil
	}
	if o == nil || o.firm != now.firm || o.instrument != now.instrument {
		return fmt.Errorf("%+v is shown %+v", now, o)
	}
	if now.session == "COPY" || e.Kind == CarriedOver {
		return nil
	}
	want := *o
	want.open, now.ends = now.open, o.ends
	if o.trails {
		want.price, want.stop = now.price, now.stop
	}
	switch in := m.Instrument(e.Instrument); e.Kind {
	case Filled:
		want.cum, want.value = o.cum+e.LastQty*in.Lot, o.value+e.LastQty*in.Lot*e.LastPrice*in.Tick
		if o.ends == InstrumentRemoved {
			return fmt.Errorf("%+v trades", o)
		}
	case Replaced, Reduced:
		want.price, want.qty = now.price, now.qty
	case Cancelled:
		if e.Reason >= InstrumentRemoved && (o.ends == NoReason || (e.Reason == NoLongerFits) != (o.ends == NoLongerFits)) {
			return fmt.Errorf("%+v ends: %v", o, e.Reason)
		}
	}
	if now != want || !o.open && (e.Kind != Told || now.open) {
		return fmt.Errorf("%v says %+v of %+v", e.Kind, now, *o)
	}
	*o = now
	return nil
}

// trueBook returns an instrument's open orders by priority, in real prices and quantities.
func trueBook(m *Market, name string) (all []RestingOrder) {
	number, _ := m.InstrumentBySymbol(name)
	in := m.Instrument(number)
	for _, side := range []Side{Buy, Sell} {
		all = m.WaitingOrders(number, side, m.RestingOrders(number, side, all))
	}
	for i := range all {
		o := &all[i]
		o.Price, o.StopPrice, o.Trail = o.Price*in.Tick, o.StopPrice*in.Tick, o.Trail*in.Tick
		o.Qty, o.Open, o.Shown, o.Display = o.Qty*in.Lot, o.Open*in.Lot, o.Shown*in.Lot, o.Display*in.Lot
	}
	return all
}

// nextDay puts the pending tick and lot sizes into effect. Call it after the day orders have ended.
// It returns the books that the next day must begin with.
func (n *naiveReference) nextDay(m *Market) map[string][]RestingOrder {
	books := map[string][]RestingOrder{}
	for name, in := range n.instruments {
		in.tick, in.lot = in.nextTick, in.nextLot
		books[name] = slices.DeleteFunc(trueBook(m, name), func(r RestingOrder) bool {
			o := n.orders[r.OrderID]
			if r.Price%in.tick|r.StopPrice%in.tick|r.Trail%in.tick|r.Qty%in.lot|r.Open%in.lot|r.Shown%in.lot|r.Display%in.lot|
				o.value%(in.tick*in.lot) != 0 {
				o.ends = NoLongerFits
			}
			return o.ends != NoReason
		})
	}
	return books
}

// compare checks the model's reference data and open orders against the market, which must have no
// unfinished work.
func (n *naiveReference) compare(m *Market) error {
	for _, name := range referenceInstruments {
		number, listed := m.InstrumentBySymbol(name)
		e, in := m.InstrumentEntry(number), n.instruments[name]
		if listed != (in != nil) || listed && *in != (naiveInstrument{e.Tick, e.Lot, cmp.Or(e.PendingTick, e.Tick), cmp.Or(e.PendingLot, e.Lot), in.halted}) ||
			listed && (m.Instrument(number).State == 'H') != (in.halted || n.halted) {
			return fmt.Errorf("%s is %+v, and should be %+v", name, e, in)
		}
	}
	for _, name := range referenceSessions {
		if number, _ := m.SessionByName(name); m.SessionEntry(number).SessionSpec != n.sessions[name] {
			return fmt.Errorf("%s is %+v, and should be %+v", name, m.SessionEntry(number), n.sessions[name])
		}
	}
	for number := range uint16(m.NumSessions()) {
		if m.SessionEntry(number+1).Retired && m.Session(number+1).Connected {
			return fmt.Errorf("%+v is still connected", m.SessionEntry(number+1))
		}
	}
	if left := n.open(func(o *trueOrder) bool { return o.ends != NoReason }); len(left) > 0 {
		return fmt.Errorf("%+v has not ended", left[0])
	}
	if open := n.open(func(*trueOrder) bool { return true }); len(open) != m.Resting() {
		return fmt.Errorf("%d orders are open by their reports, and %d in the market", len(open), m.Resting())
	}
	return nil
}
