package simulate

import (
	"maps"

	"exchange/book"
)

// referenceRules are the rules for changes of reference data (docs/reference/book). They know
// entries by name, and orders in true prices and quantities.
type referenceRules struct {
	records     book.RecordReader
	instruments map[string]*listedTerms
	firms       map[string]bool
	sessions    map[string]string      // their participants
	orders      map[uint64]*addedOrder // those that are open
	// owed has by session the ExecIDs of the fills and cancels that its newcomer has not received.
	owed map[string]map[string]bool
	// others are the events of a command that do not concern the newcomers.
	others []book.Event
}

// listedTerms are an instrument's tick and lot of today, and those of the next day.
type listedTerms struct{ tick, lot, nextTick, nextLot int64 }

type addedOrder struct {
	instrument, session, firm string
	price, qty, cum, value    int64
	ends                      bool // a change must end it
}

func newReferenceRules() referenceRules {
	return referenceRules{instruments: map[string]*listedTerms{}, firms: map[string]bool{}, sessions: map[string]string{},
		orders: map[uint64]*addedOrder{}, owed: map[string]map[string]bool{}}
}

// follow checks a command's events, as far as they concern the operator and the newcomers. It gives
// the other events, valid until the next call.
func (c *changes) follow(m *book.Market, cmd *book.Command, events []book.Event) []book.Event {
	if c == nil {
		return events
	}
	events = c.funds.follow(m, cmd, events)
	w, ours := c.w, cmd.Kind == book.RecordPart && cmd.InSeq == changeRequest
	if ours {
		if r, last := c.records.Read(cmd); last {
			c.awaited = 0
			c.take(r, events)
		}
	}
	c.others = c.others[:0]
	for i := range events {
		switch e := &events[i]; {
		case int(e.Session) > len(w.clients) || int(e.Instrument) > len(w.plan.symbols):
			if e.OutSeq != 0 && e.OrderID != 0 && e.Kind != book.CarriedOver {
				c.report(m, e)
			}
		case ours && (e.Kind == book.RecordDone || e.Kind == book.RecordRefused):
		case ours && e.Kind == book.SessionClosed:
			w.violated("command %d: a change of reference data disconnects %s", e.Index, m.Session(e.Session).Name)
		default:
			c.others = append(c.others, *e)
			if e.Feed == 'S' && e.Code == book.StartOfMessages {
				c.nextDay()
			} else if e.Feed == 'S' && e.Code == book.StartOfMarketHours {
				c.checkEnded(w)
			}
		}
	}
	return c.others
}

// take does what a record says, and compares the market's answer.
func (c *changes) take(r book.Record, events []book.Event) {
	want := c.replacePerson(r)
	if want == book.NoReason {
		want = c.change(r)
	}
	for i := range events {
		if e := &events[i]; e.Kind == book.RecordDone || e.Kind == book.RecordRefused {
			c.w.came[referenceChanges]++
			if e.Reason != want {
				c.w.violated("command %d: %+v is answered with %q, and not with %q", e.Index, r, e.Reason, want)
			}
		}
	}
}

// replacePerson follows a record that gives the name of a removed firm to a new person, who is owed
// no report and has no funds. It returns the reason if the record is refused.
func (c *changes) replacePerson(record book.Record) book.Reason {
	r, is := record.(book.ParticipantChange)
	admitted, known := c.firms[r.Name]
	if !is || !known || admitted || r.Op == book.OpRemove || r.SameCustomer {
		return book.NoReason
	}
	if c.funds != nil {
		for h, amount := range c.funds.balances {
			if h.firm == r.Name && amount != 0 {
				return book.FundsLeft
			}
		}
		delete(c.funds.funded, r.Name)
		// The old person's orders may still be ending.
		maps.DeleteFunc(c.funds.orders, func(_ uint64, o heldCover) bool { return o.firm == r.Name })
	}
	for _, sender := range addedSenders {
		delete(c.owed, owedKey(sender+">"+venue, r.Name))
	}
	return book.NoReason
}

func (n *referenceRules) change(r book.Record) book.Reason {
	switch r := r.(type) {
	case book.InstrumentChange:
		in, open := n.instruments[r.Name], false
		for _, o := range n.orders {
			if o.instrument == r.Name && in != nil {
				open, o.ends = true, o.ends || r.Op == book.OpRemove
			}
		}
		switch {
		case r.Op == book.OpRemove && in == nil:
			return book.NoSuchEntry
		case r.Op == book.OpRemove:
			delete(n.instruments, r.Name)
		case open:
			in.nextTick, in.nextLot = r.Tick, r.Lot
		default:
			n.instruments[r.Name] = &listedTerms{r.Tick, r.Lot, r.Tick, r.Lot}
		}
	case book.ParticipantChange:
		if r.Op == book.OpRemove && !n.firms[r.Name] {
			return book.NoSuchEntry
		}
		n.firms[r.Name] = r.Op != book.OpRemove
		maps.DeleteFunc(n.sessions, func(_, firm string) bool { return !n.firms[firm] })
	case book.SessionChange:
		switch {
		case r.Op == book.OpRemove && n.sessions[r.Name] == "":
			return book.NoSuchEntry
		case r.Op == book.OpRemove:
			delete(n.sessions, r.Name)
		case !n.firms[r.Participant]:
			return book.UnknownParticipant
		default:
			n.sessions[r.Name] = r.Participant
			// The reports of another participant are dropped.
			maps.DeleteFunc(n.owed, func(key string, _ map[string]bool) bool {
				return key != owedKey(r.Name, r.Participant) && key[:len(r.Name)] == r.Name
			})
			if key := owedKey(r.Name, r.Participant); n.owed[key] == nil {
				n.owed[key] = map[string]bool{}
			}
		}
	}
	for _, o := range n.orders {
		o.ends = o.ends || n.sessions[o.session] != o.firm
	}
	return book.NoReason
}

func owedKey(session, firm string) string { return session + " " + firm }

// nextDay brings the next ticks and lots into force.
func (n *referenceRules) nextDay() {
	for _, in := range n.instruments {
		in.tick, in.lot = in.nextTick, in.nextLot
	}
	for _, o := range n.orders {
		in := n.instruments[o.instrument]
		o.ends = o.ends || in == nil || o.price%in.tick|o.qty%in.lot|o.cum%in.lot|o.value%(in.tick*in.lot) != 0
	}
}

// report checks a report on a newcomer's order.
func (c *changes) report(m *book.Market, e *book.Event) {
	in, s := m.InstrumentEntry(e.Instrument), m.SessionEntry(e.Session)
	now := addedOrder{in.Name, s.Name, s.Participant, e.Price * in.Tick, e.Qty * in.Lot, e.Cum * in.Lot, e.Notional * in.Tick * in.Lot, false}
	o, terms := c.orders[e.OrderID], c.instruments[in.Name]
	switch {
	case e.Kind == book.Accepted:
		if terms == nil || terms.tick != in.Tick || terms.lot != in.Lot || c.sessions[s.Name] != s.Participant {
			c.w.violated("command %d: %+v is accepted; the instrument has %+v, and the session is of %q", e.Index, now, terms, c.sessions[s.Name])
		}
	case o == nil || o.price != now.price || o.qty != now.qty || o.firm != now.firm || o.cum+e.LastQty*in.Lot != now.cum:
		c.w.violated("command %d: order %d was %+v, and is reported as %+v", e.Index, e.OrderID, o, now)
		return
	case e.Kind == book.Cancelled && e.Reason >= book.InstrumentRemoved && e.Reason != book.NoDeposit:
		c.w.came[endedByChanges]++
		if !o.ends {
			c.w.violated("command %d: order %d, %+v, is cancelled: %v", e.Index, e.OrderID, *o, e.Reason)
		}
	}
	if owed := c.owed[owedKey(s.Name, s.Participant)]; owed != nil && e.Kind != book.Accepted &&
		!m.ParticipantEntry(m.Session(e.Session).Participant).Replaced {
		if number, _ := m.SessionByName(s.Name); number == 0 || number == e.Session {
			owed[execID(e)] = true
		}
	}
	now.ends, c.orders[e.OrderID] = o != nil && o.ends, &now
	if e.Leaves == 0 {
		delete(c.orders, e.OrderID)
	}
}

// checkEnded is called when the market has no work left.
func (n *referenceRules) checkEnded(w *world) {
	oldest := ^uint64(0)
	for id, o := range n.orders {
		if o.ends {
			oldest = min(oldest, id)
		}
	}
	if o := n.orders[oldest]; o != nil {
		w.violated("order %d, %+v, is still open after the change that had to end it", oldest, *o)
	}
}
