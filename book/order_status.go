package book

import (
	"slices"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// status tells of a session's orders, open or over.
func (m *Market) status() {
	c := m.cmd
	if !m.accept() {
		return
	}
	if c.Code != StatusOfAll {
		m.statusOfOne()
		return
	}
	m.statusSlots = m.statusSlots[:0]
	switch {
	case c.Reason != NoReason:
	case !m.rules.listsOldestFirst():
		m.statusSlots = m.appendBookByBook(m.statusSlots, c.Session)
	case m.asksForParticipant(c.Session):
		m.statusSlots = m.orders.ofParticipant(&m.sessions, c.Session, m.statusSlots)
	default:
		m.statusSlots = m.orders.OfSession(c.Session, m.sessions.All[c.Session].OpenOrders, m.statusSlots)
	}
	m.statusSlots = slices.DeleteFunc(m.statusSlots, func(slot uint32) bool {
		o := m.order(slot)
		return c.Instrument != 0 && o.Instrument != c.Instrument || c.Flags&OneSide != 0 && o.side() != c.Side ||
			m.cmd.selectsAccount(m.rules) && !hasAccount(m.details.fieldsOfOrder(&m.orders, slot), &c.OrigID)
	})
	if len(m.statusSlots) == 0 {
		m.tellOfNone(max(c.Reason, UnknownOrder))
		return
	}
	m.out = slices.Grow(m.out, len(m.statusSlots)) // once: each growth copies into fresh memory
	for i, slot := range m.statusSlots {
		e := m.about(Told, slot)
		m.tellOf(e, StatusOfAll)
		e.setStatusCount(StatusCount{Total: int64(len(m.statusSlots)), Following: int64(len(m.statusSlots) - 1 - i)})
	}
}

// statusOfOne answers the Status of one order.
func (m *Market) statusOfOne() {
	var slot uint32
	var over *clientid.Outcome
	switch c := m.cmd; {
	case c.Reason != NoReason:
		m.tellOfNone(c.Reason)
		return
	case m.asksForParticipant(c.Session):
		slot, over = m.participantsOrder()
	default:
		slot, over = m.named()
		if slot == 0 && over == nil {
			over = m.pastOutcome(&c.OrigID)
		}
	}
	m.complete(slot, over)
	m.tellAbout(&m.cmd.OrigID, slot, over)
}

// tell answers with the state of the session's order that the id leads to, or with what became of
// it.
func (m *Market) tell(id *ClientID) {
	slot, over := m.known(id)
	if slot == 0 && over == nil {
		over = m.pastOutcome(id)
	}
	m.tellAbout(id, slot, over)
}

// tellAbout answers under an id about an open order, or one that is over, or none.
func (m *Market) tellAbout(id *ClientID, slot uint32, over *clientid.Outcome) {
	checked := m.cmd.Kind == Status
	switch {
	case slot != 0 && checked && m.cmd.differs(&m.ref, m.order(slot).Kind, m.order(slot).ID), over != nil && checked && m.cmd.differs(&m.ref, levels.KindOf(over.Kind), over.ID):
		m.tellOfNone(OrderDiffers)
	case slot != 0:
		e := m.about(Told, slot)
		if e.ClientID[0] != NumberedID || !m.asksForParticipant(m.cmd.Session) { // its id has its side
			e.ClientID = *id
		}
		m.tellOf(e, StatusOfOrder)
	case over != nil:
		e := m.event(Told)
		m.venue.aboutEnded(e, over)
		e.ClientID = *id
		m.tellOf(e, StatusOfOrder)
	default:
		m.tellOfNone(m.unknown(id))
	}
}

// pastOutcome returns what became of the order that had an id on an earlier day, if the command
// asks about those; nil: that is not known.
func (m *Market) pastOutcome(id *ClientID) *clientid.Outcome {
	if m.cmd.PastIDToRecall() == nil {
		return nil
	}
	return m.rules.ownOutcome(m.cmd.Session, m.past.Outcome(m.cmd.Session, id.raw()))
}

// repeatsPastOrder reports whether an Enter with PossResend was accepted on an earlier day. Its id
// may have been used again since, so its terms must fit too.
func (m *Market) repeatsPastOrder() bool {
	c, r := m.cmd, m.pastOutcome(&m.cmd.ClientID)
	if r == nil || r.ID == 0 {
		return false
	}
	k := levels.KindOf(r.Kind)
	if !m.ref.Succeeds(c.Instrument, k.Instrument) || Side(k.Side) != c.Side {
		return false
	}
	was, is := m.Instrument(k.Instrument), m.Instrument(c.Instrument)
	old, now := commonUnits(m.ref.decimals(k.Instrument), m.ref.decimals(c.Instrument))
	// The gateway gives 0 for a value that is off the present tick or lot, and a Reason.
	same := func(past, present, unit int64) bool {
		return past == present*unit || present == 0 && c.Reason != NoReason && past%unit != 0
	}
	samePrice := same(r.Price*was.Tick*old.Tick, c.Price, is.Tick*now.Tick) || c.Type != Limit ||
		c.Conditions&PostOnlySlide != 0
	return amendedFlag(r.Number) != 0 || same(int64(r.Qty)*was.Lot*old.Lot, c.Qty, is.Lot*now.Lot) && samePrice
}

// tellOf gives the event what the request has, and sends it.
func (m *Market) tellOf(e *Event, code byte) {
	c := m.cmd
	e.Code, e.InSeq, e.OrigID = code, c.InSeq, ClientID{}
	if c.Kind == Status {
		e.OrigID = c.ClientID
	}
	m.send(e, c.Session)
}

// tellOfNone answers that there is no such order.
func (m *Market) tellOfNone(why Reason) {
	c := m.cmd
	e := m.event(Told)
	e.Reason, e.Instrument, e.Side = why, c.Instrument, c.Side
	code := byte(StatusOfOrder)
	switch {
	case c.Kind != Status:
		e.ClientID = c.ClientID
	case c.Code == StatusOfAll:
		code = StatusOfAll
	default:
		e.ClientID = c.OrigID
	}
	m.describeAnswer(e)
	m.tellOf(e, code)
}
