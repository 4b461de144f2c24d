package book

import (
	"encoding/binary"
	"fmt"
)

// What operators do to participants and their orders. Each action is a command with the operator's
// name, and the last ones are part of the state, so every replica and a cluster that was started
// again know them. The orders that an action means end as those of a mass cancel
// (cancel_batches.go); Operated follows when they have.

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

// Action is what an operator did.
type Action struct {
	// Number counts the actions from 1. Request is the command's InSeq.
	Number, Request uint64
	Time            int64 // ns since the Unix epoch
	Code            byte
	Done            bool // false: orders are still being ended
	Instrument      uint16
	Orders          int64 // that ended by it
	Operator, About ClientID
}

// actionsKept is how many actions the state has.
const actionsKept = 64

// operations are what operators did last, and the participants that are blocked.
type operations struct {
	actions []Action // the last ones, the oldest first
	count   uint64
	blocked map[uint16]bool
}

// Actions appends the last actions of operators, the oldest first.
func (m *Market) Actions(dst []Action) []Action { return append(dst, m.operations.actions...) }

// Blocked tells whether the orders of a participant are refused.
func (m *Market) Blocked(participant uint16) bool { return m.operations.blocked[participant] }

// blocks tells whether a session may enter no orders.
func (m *Market) blocks(session uint16) bool {
	return len(m.operations.blocked) != 0 && m.operations.blocked[m.sessions[session].Participant]
}

// operate does what an operator asks for. What names nobody changes nothing.
func (m *Market) operate() {
	c, o := *m.cmd, &m.operations
	participant, isParticipant := m.ParticipantByName(text(&c.OrigID))
	session, isSession := m.SessionByName(text(&c.OrigID))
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
	if m.day.behaviour < OperateBehaviour || !known || int(c.Instrument) >= len(m.books) {
		return
	}
	o.count++
	if len(o.actions) == actionsKept {
		o.actions = append(o.actions[:0], o.actions[1:]...)
	}
	o.actions = append(o.actions, Action{Number: o.count, Request: c.InSeq, Time: m.counters.time, Code: c.Code, Instrument: c.Instrument, Operator: c.ClientID, About: c.OrigID})
	switch c.Code {
	case OperateUnblock:
		delete(o.blocked, participant)
	case OperateDisconnect:
		if m.sessions[session].Connected {
			m.closeSession(session, "the exchange has ended the connection")
		}
	default:
		if c.Code == OperateBlock {
			m.block(participant)
		}
		s.action = o.count
		m.sweep(s)
		return
	}
	m.acted(o.count, 0)
}

func (m *Market) block(participant uint16) {
	if m.operations.blocked == nil {
		m.operations.blocked = map[uint16]bool{}
	}
	m.operations.blocked[participant] = true
}

// acted notes that an action is done, by which so many orders ended.
func (m *Market) acted(number uint64, orders int64) {
	all := m.operations.actions
	at := len(all) - 1 - int(m.operations.count-number)
	if at < 0 { // so many came since that it is not kept
		return
	}
	a := &all[at]
	a.Done, a.Orders = true, orders
	e := m.event(Operated)
	e.Code, e.Instrument, e.Qty, e.InSeq, e.ClientID, e.OrigID = a.Code, a.Instrument, orders, a.Request, a.Operator, a.About
}

// appendOperations appends what operators did, as a snapshot has it and the hash takes it.
func (m *Market) appendOperations(dst []byte) []byte {
	le, o := binary.LittleEndian, &m.operations
	dst = append(le.AppendUint64(dst, o.count), byte(len(o.actions)))
	for i := range o.actions {
		a := &o.actions[i]
		dst = le.AppendUint16(append(le.AppendUint64(le.AppendUint64(dst, a.Request), uint64(a.Time)), a.Code, flag(a.Done)), a.Instrument)
		dst = append(append(le.AppendUint64(dst, uint64(a.Orders)), a.Operator[:]...), a.About[:]...)
	}
	dst = le.AppendUint16(dst, uint16(len(o.blocked)))
	for participant := range m.participants { // in their order
		if o.blocked[uint16(participant)] {
			dst = le.AppendUint16(dst, uint16(participant))
		}
	}
	return dst
}

// restoreOperations reads what appendOperations wrote.
func (m *Market) restoreOperations(r *reader) error {
	if r.version < 7 {
		return nil
	}
	o := &m.operations
	o.count = r.u64()
	n := uint64(r.u8())
	for i := range n {
		a := Action{Number: o.count - n + 1 + i, Request: r.u64(), Time: int64(r.u64()), Code: r.u8(), Done: r.u8() == 1, Instrument: r.u16(), Orders: int64(r.u64())}
		copy(a.Operator[:], r.take(ClientIDLen))
		copy(a.About[:], r.take(ClientIDLen))
		o.actions = append(o.actions, a)
	}
	for range r.u16() {
		m.block(r.u16())
	}
	if r.bad || n > actionsKept || n > o.count {
		return fmt.Errorf("%w: what operators did", ErrSnapshot)
	}
	return nil
}
