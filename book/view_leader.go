package book

import (
	"time"
	"unsafe"

	"exchange/book/internal/state"
)

// Some fields of Command have a different meaning in each kind of command, and a view is a method
// that gives such a field its proper name. This file has the views for commands that the exchange
// creates for its own work, such as SetBounds, Recall and SetPhase.

// Command returns the SetBounds command that puts the bounds into effect.
func (b Bounds) Command() Command {
	return Command{Kind: SetBounds, Qty: int64(b.Orders), Price: int64(b.ClientIDs), StopPrice: int64(b.PriceNodes)}
}

func (c *Command) bounds() Bounds { return Bounds{int(c.Qty), int(c.Price), int(c.StopPrice)} }

// Command returns the Recall command that passes r to the market. r is what a table on disk has
// stored about the given client order id of the session.
func (r *IDRecord) Command(session uint16, id *ClientID) Command {
	c := Command{Kind: Recall, Session: session, ClientID: *id, NextIn: r[7]}
	*c.priceToExpire() = [7]uint64(r[:])
	return c
}

// recallPast is the Code of a Recall command that brings a client order id of an earlier day back
// from disk (Market.ForgottenInPast).
const recallPast = 'P'

// PastCommand is like IDRecord.Command, but for a client order id from a table of an earlier day
// (Market.ForgottenInPast).
func (r *IDRecord) PastCommand(session uint16, id *ClientID) Command {
	c := r.Command(session, id)
	c.Code = recallPast
	return c
}

// recalled returns the IDRecord that a Recall command carries.
func (c *Command) recalled() IDRecord {
	r := IDRecord{7: c.NextIn}
	copy(r[:], c.priceToExpire()[:])
	return r
}

func (c *Command) priceToExpire() *[7]uint64 { return (*[7]uint64)(unsafe.Pointer(&c.Price)) }

// recordHead has the values that are the same in all RecordPart commands of one Record. A Record is
// a change that is sent in parts, such as a change of reference data. The field length is the size
// of the whole Record in bytes.
type recordHead struct {
	kind    byte
	request uint64
	length  int64
}

// part returns the RecordPart command that carries up to MaxText bytes of the encoded Record in the
// argument fields, starting at offset.
func (h recordHead) part(fields []byte, offset int) Command {
	c := Command{Kind: RecordPart, Code: h.kind, InSeq: h.request, Qty: h.length, Price: int64(offset)}
	c.setText(fields[offset:])
	return c
}

func (c *Command) recordPart() (h recordHead, offset int64) {
	return recordHead{c.Code, c.InSeq, c.Qty}, c.Price
}

// phasePoint is the content of a SetPhase command. That command comes from an operator, or from a
// scheduled change of phase in a trading calendar.
type phasePoint struct {
	to TradingPhase
	// The field at is the time of the calendar's change of phase, in ns since the Unix epoch. It is
	// 0 if an operator asks for the change.
	at int64
	// missed is true if a calendar's close is applied late, after the next trading day has begun.
	// The day orders still end, but there is no closing auction.
	missed bool
	// The field due keeps a late change of phase by the calendar from undoing an operator's command
	// (see NoteDuePoint). It is the time of the calendar's latest change of phase when the
	// operator's command was proposed. It is 0 if that is not known, and in the calendar's own
	// commands.
	due int64
	// local is the local time of at or due (day_local_time.go).
	local int64
}

const missedClose = 1

func (p phasePoint) command(instrument uint16) Command {
	return Command{Kind: SetPhase, Instrument: instrument, Code: byte(p.to), Expire: p.at, Price: p.due,
		Qty: p.local, Flags: missedClose * uint8(state.Flag(p.missed))}
}

func (c *Command) phasePoint() phasePoint {
	return phasePoint{TradingPhase(c.Code), c.Expire, c.Flags == missedClose, c.Price, c.Qty}
}

// rollover is what a NewDay command says about the schedule (day_local_time.go).
type rollover struct {
	// local is the last time of the schedule that has passed, or 0 if the command does not say.
	local int64
	// since identifies the schedule from which local was computed, as in Market.Schedule.
	since int64
}

func (c *Command) rollover() rollover { return rollover{local: c.Qty, since: c.Price} }

func (c *Command) setRollover(r rollover) { c.Qty, c.Price = r.local, r.since }

// NoteDuePoint keeps the calendar from undoing an operator's SetPhase command. A change of phase in
// the calendar may be due but not yet applied, for example during the random end of a call phase.
// So when the leader proposes the operator's command, NoteDuePoint adds the time of the calendar's
// latest change to it. The market then skips that change.
func (m *Market) NoteDuePoint(c *Command, now int64, zone *time.Location) {
	if c.phasePoint().at != 0 || !m.ref.Has(c.Instrument) || !m.version.operatorPassesPoint() {
		return
	}
	v := m.venue.of[c.Instrument]
	if at, has := m.venue.findCalendar(v.calendar); has {
		k := &m.venue.calendars[at]
		if _, due := k.PhaseAt(now, zone); due > m.passedByOtherRules(v, k, zone) {
			c.Price, c.Qty = due, m.localTime(due, zone)
		}
	}
}

// holdsCalls is the Code of the Tick that HoldCalls returns. finishesClose is the Code of the
// CallTimer that FinishClose returns.
const holdsCalls, finishesClose = 'R', 'F'

// HoldCalls returns a command that keeps all call phases from ending automatically before the given
// time, which is in ns since the Unix epoch. From the cluster version IsolationVersion on, the
// leader proposes it after an outage, so that clients have time to reconnect.
func HoldCalls(until int64) Command { return Command{Kind: Tick, Code: holdsCalls, Expire: until} }

// FinishClose returns a command that ends an instrument's closing call phase without another
// extension. From the cluster version IsolationVersion on, the leader proposes it before the next
// day begins or the instrument opens again.
func FinishClose(instrument uint16) Command {
	return Command{Kind: CallTimer, Code: finishesClose, Instrument: instrument}
}
