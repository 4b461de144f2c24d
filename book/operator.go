package book

import (
	"math"
	"slices"

	"exchange/book/internal/state"
)

// What operators do to participants and their orders. Each action is a command with the operator's
// name, and the last ones are part of the state, so every replica and a cluster that was started
// again know them. The orders that an action means end as those of a mass cancel
// (order_sweep.go); Operated follows when they have.

// The Codes of Operate.
const (
	// OperateParticipant, OperateSession and OperateAll end the orders of the participant or
	// session that OrigID names, or all; with Instrument only those in it.
	OperateParticipant byte = 'P'
	OperateSession     byte = 'S'
	OperateAll         byte = 'A'
	// OperateBlock refuses the participant's orders and replacements from now on, and ends its
	// orders. Its sessions stay connected, and hear what becomes of them.
	OperateBlock byte = 'B'
	// OperateUnblock takes them again.
	OperateUnblock byte = 'U'
	// OperateDisconnect ends the connection of the session that OrigID names. It may log on again.
	OperateDisconnect byte = 'D'
)

// operations are what operators did last, and the participants that are blocked.
type operations struct {
	actions []Action               // the last ones, the oldest first
	routine [routineKinds][]Action // likewise; see operator_audit_routine.go
	count   uint64
	blocked []uint16 // rising
}

// Blocked reports whether the orders of a participant are refused.
func (m *Market) Blocked(participant uint16) bool {
	_, blocked := slices.BinarySearch(m.operations.blocked, participant)
	return blocked
}

// operate does what an operator asks for. What names nobody changes nothing.
func (m *Market) operate() {
	c, o := *m.cmd, &m.operations
	participant, isParticipant := m.ParticipantByName(c.OrigID.Text())
	session, isSession := m.SessionByName(c.OrigID.Text())
	s := sweep{why: CancelledByExchange, instrument: c.Instrument}
	known := isParticipant
	switch c.Code {
	case OperateParticipant, OperateBlock, OperateUnblock:
		s.whose, s.of = ofParticipant, participant
	case OperateSession, OperateDisconnect:
		s.whose, s.of, known = ofSession, session, isSession
	case OperateAll:
		s.whose, known = ofAll, true
	default:
		known = false
	}
	if !m.rules.hasOperate() || !known || int(c.Instrument) >= len(m.ref.Instruments) {
		return
	}
	m.operations.newAction(m.rules, m.counters.time, Action{Request: c.InSeq, Code: c.Code, Instrument: c.Instrument, Operator: c.ClientID, About: c.OrigID})
	switch c.Code {
	case OperateUnblock:
		o.unblock(participant)
	case OperateDisconnect:
		m.closeSession(session, "the exchange has ended the connection", false)
	default:
		if at, is := slices.BinarySearch(o.blocked, participant); c.Code == OperateBlock && !is {
			o.blocked = slices.Insert(o.blocked, at, participant)
		}
		s.action = o.count
		m.sweep(s)
		return
	}
	m.acted(o.count, 0)
}

// acted notes that an action is done, by which so many orders ended.
func (m *Market) acted(number uint64, orders int64) {
	a := m.operations.byNumber(number)
	if a == nil {
		return
	}
	a.Done, a.Orders = true, orders
	e := m.event(Operated)
	e.Code, e.Instrument, e.Qty, e.InSeq, e.ClientID, e.OrigID = a.Code, a.Instrument, orders, a.Request, a.Operator, a.About
}

// code is the section of what operators did. Later rules have the actions in a named section.
func (o *operations) code(c *state.Codec, withActions bool) {
	c.Values(&o.count)
	if withActions {
		o.codeFewActions(c)
	}
	for i := range state.Each[uint16](c, len(o.blocked), math.MaxUint16, "blocked participants") {
		c.Values(state.Element(c, &o.blocked, i-1))
	}
}
