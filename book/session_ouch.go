package book

import (
	"encoding/binary"

	"exchange/book/internal/clientid"
	"exchange/book/internal/session"
	"exchange/internal/planted"
)

// A session of OUCH numbers its requests itself: Session.NextIn is the lowest number (UserRefNum)
// it may use. Numbers may be left out but not used again; what comes under a used one is a
// repetition, which changes nothing and is not answered; nor is what has the id of another number
// than its own. Its orders' client ids are those numbers, so the table of ids is not needed for
// them. Numbers are good for a day, and so are the orders. A session may number its requests in
// several channels (session_ouch_channels.go): the ids below say which, and what is said of numbers holds in
// each.
//
// A client does not say an order's instrument again. So in Replace, Cancel and Reduce prices are in
// 1/10,000 and quantities in shares.
//
//	Enter           InSeq: the order's number; ClientID: NumberID of it, and behind that what the client wants to have back; OrigID: what it wants to
//	                have back with the Accepted only
//	Replace         InSeq: the new number; OrigID: the order's. The order loses its place. What ClientID leaves empty behind the number stays the
//	                order's. TIF and Expire are the new ones. An order that is not open: nothing happens; terms that cannot be: the order is
//	                cancelled; in both cases the new number is still free. No trading now: Rejected, the order lives. More in session_ouch_replace.go
//	Cancel          OrigID: the order's; Qty: the total to be left, 0: none. No number; an order that is not open: nothing happens
//	Reduce          OrigID; Code: the side's new letter; Qty: the new total. Answered by a Reduced that has the Code
//	SessionMessage  Code Q: answered with NextInbound, that of the channel whose number 0 ClientID is. InSeq and ClientID, as in Enter, with the others: C
//	                cancels the session's orders in Instrument (0: all) whose ids are equal to OrigID wherever that is not 0 (with SaidGroup also at GroupAt); D refuses orders from now
//	                on, E takes them again: those of the channel, without one all
//
// A Reason on Enter or SessionMessage is answered with Rejected, with its RejectCode, and
// consumes the number; on Replace it cancels the order, unless it is NotAuthorized, which is
// answered like that too.

const (
	// NumberedID is the first byte of a client id that is a number. No FIX value has it: it is SOH.
	NumberedID = clientid.Numbered
	// NumberedLen is how much of such an id is compared: the first byte, the number big-endian, the
	// channel, zeros. What follows is carried along.
	NumberedLen = 8
	// SideLetter is where such an id has the side as the client calls it: B, S, T (short) or E
	// (short exempt).
	SideLetter = NumberedLen
	// DisplayLetter is where it has the client's letter for how the order is shown, GroupAt the two
	// bytes of its group.
	DisplayLetter = 24
	GroupAt       = 30
)

// SaidGroup (Command.SayOverOUCH): a mass cancel means only the orders whose group is that of
// OrigID, also where that has zeros. Its sweep has oneGroup in its flags.
const (
	SaidGroup uint16 = 1 << 15
	oneGroup  uint8  = 1 << 7
)

// EntryDisabled in a session's Flags: it may enter no orders, in no channel.
const EntryDisabled uint8 = 1 << 7

// NumberID returns the client id of a number of channel 0, with nothing behind it.
func NumberID(number uint32) (id ClientID) {
	id[0] = NumberedID
	binary.BigEndian.PutUint32(id[1:], number)
	return id
}

// Number returns the number that NumberID made the id of, 0 if the id is none.
func (id *ClientID) Number() uint32 {
	if id[0] != NumberedID {
		return 0
	}
	return binary.BigEndian.Uint32(id[1:])
}

// numbered applies the rules above to a command of a session of OUCH. It returns the kind of
// command is left to be done, Tick if nothing is.
func (m *Market) numbered() CommandKind {
	c, s := m.cmd, m.connection()
	if s == nil && m.comesAfterClose() {
		return Tick
	} else if s == nil || !s.IsOUCH() {
		return c.Kind
	}
	switch {
	case c.Kind == Cancel:
		return m.cancelTo()
	case c.Kind == Reduce:
		m.modify()
	case c.Kind == SessionMessage && c.Code == OUCHQuery && c.ClientID.Channel() == 0:
		return SessionMessage
	case c.Kind == SessionMessage && c.Code == OUCHQuery:
		m.tellNext()
	case c.Kind != Enter && c.Kind != Replace && c.Kind != SessionMessage:
		return c.Kind
	case c.Kind == SessionMessage && c.Code == 0 && c.InSeq == 0: // only a Receipt
	case c.InSeq < m.NextNumber(c.Session, c.ClientID.Channel()) && !planted.Bug("a UserRefNum counts twice"):
		// a repetition, or the number 0
	case c.InSeq != uint64(c.ClientID.Number()): // or its id might be another's
	case c.Kind == Replace:
		m.replaceNumbered(s)
	case c.ClientID.Channel() != 0 && !m.sessions.OpenChannels(s):
		m.refuse(ClientIDsFull)
	case c.Kind == Enter:
		return m.enterNumbered(s)
	default:
		m.entryControl(s)
	}
	return Tick
}

// asSpecified reports whether a session is of OUCH, under rules that follow its specification.
func (m *Market) asSpecified(session uint16) bool {
	return m.rules.followsOUCHSpec() && m.sessions.All[session].IsOUCH()
}

// comesAfterClose reports whether the command is a request of a connection that has had its
// SessionClosed. It needs no CommandDropped, and a flood of those would cut a client that is still
// reading the end of its sequence period.
func (m *Market) comesAfterClose() bool {
	c, s := m.cmd, m.sessionOf()
	switch c.Kind {
	case Enter, Replace, Cancel, Reduce, SessionMessage:
		return s != nil && m.asSpecified(c.Session) && s.Epoch == c.Epoch
	}
	return false
}

// numbers reports whether the command's session numbers its requests, and the rules above have been
// applied to it: only then an id that is a number has not been used before. No client of FIX can
// send such an id; whoever has another say it would have two orders of one name.
func (m *Market) numbers() bool {
	return m.cmd.Protocol == OUCH && m.sessions.All[m.cmd.Session].IsOUCH()
}

// instead puts a copy in the command's place, to be changed.
func (m *Market) instead(kind CommandKind) *Command {
	m.request = *m.cmd
	m.request.Kind = kind
	m.cmd = &m.request
	return m.cmd
}

// open returns the slot of the open order that an id of the command's session leads to, 0 if there
// is none.
func (m *Market) open(id *ClientID) uint32 {
	slot, _ := m.known(id)
	return slot
}

func (m *Market) enterNumbered(s *session.State) CommandKind {
	c := m.cmd
	switch {
	case c.Reason != NoReason:
		m.refuseNumber(s, c.Reason)
		return Tick
	case m.cmd.entryDisabled(s):
		m.refuseNumber(s, NotAuthorized)
		return Tick
	}
	*m.cmd.nextNumber(s) = c.InSeq
	return Enter
}

// tellNext answers with the lowest number that may be used in a channel.
func (m *Market) tellNext() {
	c := m.cmd
	e := m.event(SessionMessageSent)
	e.Code, e.ClientID = c.Code, c.ClientID
	m.send(e, c.Session)
	e.setNextInbound(m.NextNumber(c.Session, c.ClientID.Channel()))
}

// toTrim returns the open order that a Cancel or Modify means, 0 if there is none. A former number
// of the order serves too, unless the request may be a repetition from before a Replace: that would
// cut the replacement down to the old order's total.
func (m *Market) toTrim() uint32 {
	c := m.cmd
	slot := m.open(&c.OrigID)
	if slot == 0 || c.Qty == 0 || !m.asSpecified(c.Session) {
		return slot
	}
	if name := &m.order(slot).Name; clientid.Same(name, c.OrigID.raw()) {
		name[marksAt] |= trimmed
	} else if name[marksAt]&trimmed != 0 {
		return 0
	}
	return slot
}

// cancelTo turns the total that is to be left into what is to be taken off.
func (m *Market) cancelTo() CommandKind {
	c := m.cmd
	slot := m.toTrim()
	if slot == 0 || c.Qty < 0 {
		return Tick
	}
	o := m.order(slot)
	left := m.ref.lotsLeft(o, c.Qty)
	switch {
	case left <= int64(o.cum()):
		return Cancel
	case left >= int64(o.Qty):
		return Tick
	}
	m.instead(Reduce).Qty = int64(o.Qty) - left
	return Reduce
}

// modify changes the letter of an order's side, and lowers its quantity. What it may not do it does
// not do, without an answer. A total may count what self-trade prevention has taken off.
func (m *Market) modify() {
	c := m.cmd
	letter := c.Code
	if !isLetterOf(letter, Sell) && (letter != 'B' || !m.asSpecified(c.Session)) {
		return
	}
	slot := m.toTrim()
	if slot == 0 {
		return
	}
	if m.venue.allocated(&m.orders, slot) {
		m.instead(Cancel)
		m.cancel() // which is refused
		return
	}
	o := m.order(slot)
	left := m.ref.lotsLeft(o, max(c.Qty, 0))
	if !isLetterOf(letter, o.side()) || left > int64(o.Qty)+m.orders.preventedOf(slot) {
		return
	}
	o.Name[SideLetter] = letter
	switch first := len(m.out); {
	case left <= int64(o.cum()):
		m.instead(Cancel)
		m.cancel()
	case left >= int64(o.Qty):
		e := m.about(Reduced, slot)
		e.Code = letter
		m.send(e, c.Session)
	default:
		m.instead(Reduce).Qty = int64(o.Qty) - left
		m.reduce()
		m.out[first].Code = letter
	}
}

func (m *Market) replaceNumbered(s *session.State) {
	slot := m.open(&m.cmd.OrigID)
	if slot == 0 || m.cmd.OrigID.Channel() != m.cmd.ClientID.Channel() {
		return
	}
	c, o := m.instead(Replace), m.order(slot)
	for i := NumberedLen; i < ClientIDLen; i++ {
		if c.ClientID[i] == 0 {
			c.ClientID[i] = o.Name[i]
		}
	}
	c.Instrument, c.Side = o.Instrument, o.side() // replace must not refuse it below
	c.SetOrderID(0)
	c.Flags |= Requeue
	if m.cmd.entryDisabled(s) {
		m.refuseNumber(s, NotAuthorized)
		return
	}
	if m.venue.allocated(&m.orders, slot) {
		m.refuseNumber(s, AuctionUnderWay)
		return
	}
	specified, why := m.asSpecified(c.Session), NoReason
	if specified {
		why = m.replaceChain(slot)
	} else {
		why = m.replaceAsBefore(s, slot)
	}
	switch {
	case why == NoReason:
	case why == MarketClosed || why == InstrumentHalted || why == NotAuthorized,
		why == InstrumentClosed || why == NotInCall || why == OpeningCallOnly || why == IntradayCallOnly,
		why == AuctionUnderWay || why == ShareOfWaitingFull || why.IsLimit() || why == InsufficientFunds,
		specified && (why == BookFull || why == ClientIDsFull || why == ShareOfIDsFull):
		m.refuseNumber(s, why)
	default:
		m.end(slot, why, nil)
	}
}

// refuseNumber consumes the number of a request that is not done.
func (m *Market) refuseNumber(s *session.State, why Reason) {
	*m.cmd.nextNumber(s) = m.cmd.InSeq + 1
	m.refuse(why)
}

// refuse answers a request that is not done.
func (m *Market) refuse(why Reason) {
	e := m.incoming(Rejected)
	m.venue.because(e, why)
	e.repeatRejectCode(m.cmd)
	m.send(e, m.cmd.Session)
}

// entryControl is mass cancel and the switch that disables order entry.
func (m *Market) entryControl(s *session.State) {
	c := m.cmd
	if c.Reason != NoReason {
		m.refuseNumber(s, c.Reason)
		return
	}
	if c.Code != OUCHMassCancel && c.Code != OUCHDisableEntry && c.Code != OUCHEnableEntry || int(c.Instrument) >= len(m.ref.Instruments) {
		m.refuseNumber(s, UnsupportedOrder)
		return
	}
	if c.Code == OUCHMassCancel && m.refusesMassCancel(c.Session) {
		m.refuseNumber(s, TooManyMassCancels)
		return
	}
	*m.cmd.nextNumber(s) = c.InSeq + 1
	e := m.event(SessionMessageSent)
	e.Code, e.InSeq, e.Instrument, e.ClientID = c.Code, c.InSeq, c.Instrument, c.ClientID
	m.send(e, c.Session)
	e.setNextInbound(*m.cmd.nextNumber(s))
	switch c.Code {
	case OUCHMassCancel:
		w := sweep{whose: ofSession, of: c.Session, why: UserRequest, instrument: c.Instrument, pattern: c.OrigID}
		if c.saysOverOUCH(SaidGroup) && m.asSpecified(c.Session) {
			w.flags = oneGroup
		}
		if m.hasOrdersOrRequests(c.Session) {
			m.sweep(w)
		}
	case OUCHDisableEntry, OUCHEnableEntry:
		m.cmd.disableEntry(s, c.Code == OUCHDisableEntry)
	}
}

// alike reports whether an id has what the pattern has, wherever that is not 0.
func alike(id *clientid.ID, pattern *ClientID) bool {
	for i, b := range pattern {
		if b != 0 && id[i] != b {
			return false
		}
	}
	return true
}

func groupOf(id *clientid.ID) uint16 { return binary.BigEndian.Uint16(id[GroupAt:]) }

// endsWithDay reports whether an order does not live longer than the day.
func (o *order) endsWithDay() bool {
	return o.tif() != GoodTillCancel && o.tif() != GoodTillDate || o.Name[0] == NumberedID
}

// tellOfDay tells the sessions of OUCH that the day's system hours begin (S) or end (E).
func (m *Market) tellOfDay(before, after int) {
	for _, code := range [2]byte{StartOfSystemHours, EndOfSystemHours} {
		if point := pointOfDay(code); point <= before || point > after {
			continue
		}
		for i := 1; i < len(m.sessions.All); i++ {
			if m.sessions.All[i].IsOUCH() {
				m.tellPoint(uint16(i), code)
			}
		}
	}
}

// tellDaySoFar repeats that in a sequence period which begins again during the day.
func (m *Market) tellDaySoFar(session uint16) {
	for _, code := range [2]byte{StartOfSystemHours, EndOfSystemHours} {
		if pointOfDay(code) <= pointOfDay(m.phase) {
			m.tellPoint(session, code)
		}
	}
}

func (m *Market) tellPoint(session uint16, code byte) {
	e := m.event(SystemEventOccurred)
	e.Code = code
	m.send(e, session)
	if code == StartOfSystemHours && m.asSpecified(session) {
		m.delivery.periods[session].dayStart = e.OutSeq
	}
}
