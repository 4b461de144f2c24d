package book

import (
	"time"
	"unsafe"

	"exchange/book/internal/state"
)

// The views of the leader's own commands.

// Command returns the SetBounds that brings the bounds into force.
func (b Bounds) Command() Command {
	return Command{Kind: SetBounds, Qty: int64(b.Orders), Price: int64(b.ClientIDs), StopPrice: int64(b.PriceNodes)}
}

func (c *Command) bounds() Bounds { return Bounds{int(c.Qty), int(c.Price), int(c.StopPrice)} }

// Command returns the Recall of a session's id.
func (r *IDRecord) Command(session uint16, id *ClientID) Command {
	c := Command{Kind: Recall, Session: session, ClientID: *id, NextIn: r[7]}
	*c.priceToExpire() = [7]uint64(r[:])
	return c
}

// recallPast is the Code of a Recall from the tables of Market.ForgottenInPast.
const recallPast = 'P'

// PastCommand is Command for an IDRecord of those tables.
func (r *IDRecord) PastCommand(session uint16, id *ClientID) Command {
	c := r.Command(session, id)
	c.Code = recallPast
	return c
}

func (c *Command) recalled() IDRecord {
	r := IDRecord{7: c.NextIn}
	copy(r[:], c.priceToExpire()[:])
	return r
}

func (c *Command) priceToExpire() *[7]uint64 { return (*[7]uint64)(unsafe.Pointer(&c.Price)) }

// recordHead is the same in all parts of a change record. length is in bytes.
type recordHead struct {
	kind    byte
	request uint64
	length  int64
}

// part returns the RecordPart with the record's bytes from an offset on.
func (h recordHead) part(fields []byte, offset int) Command {
	c := Command{Kind: RecordPart, Code: h.kind, InSeq: h.request, Qty: h.length, Price: int64(offset)}
	c.setText(fields[offset:])
	return c
}

func (c *Command) recordPart() (h recordHead, offset int64) {
	return recordHead{c.Code, c.InSeq, c.Qty}, c.Price
}

// phasePoint is the content of a SetPhase.
type phasePoint struct {
	to TradingPhase
	// at is the time of the calendar's point, ns since the Unix epoch; 0: an operator asks.
	at int64
	// missed: the next trading day has begun already. The day orders end, but it is too late for a
	// closing auction.
	missed bool
	// due is the calendar's last point at the time of an operator's command; 0: not known.
	due int64
}

const missedClose = 1

func (p phasePoint) command(instrument uint16) Command {
	return Command{Kind: SetPhase, Instrument: instrument, Code: byte(p.to), Expire: p.at, Price: p.due,
		Flags: missedClose * uint8(state.Flag(p.missed))}
}

func (c *Command) phasePoint() phasePoint {
	return phasePoint{TradingPhase(c.Code), c.Expire, c.Flags == missedClose, c.Price}
}

// NoteDuePoint completes an operator's SetPhase, at the time at which a leader proposes it. The
// phase then also replaces a point of the calendar that is due and has not been applied, as during
// the random end of a call.
func (m *Market) NoteDuePoint(c *Command, now int64, zone *time.Location) {
	if c.phasePoint().at != 0 || !m.ref.Has(c.Instrument) || !m.rules.operatorPassesPoint() {
		return
	}
	if at, has := m.venue.findCalendar(m.venue.of[c.Instrument].calendar); has {
		_, c.Price = m.venue.calendars[at].PhaseAt(now, zone)
	}
}

// holdsCalls is the Code of the Tick of HoldCalls, and finishesClose that of the CallTimer of
// FinishClose.
const holdsCalls, finishesClose = 'R', 'F'

// HoldCalls returns the command after which no call ends by itself before a time, ns since the Unix
// epoch. A leader proposes it after an outage, from IsolationBehaviour on.
func HoldCalls(until int64) Command { return Command{Kind: Tick, Code: holdsCalls, Expire: until} }

// FinishClose returns the command that ends an instrument's closing call without a further
// extension. A leader proposes it before the next day, from IsolationBehaviour on.
func FinishClose(instrument uint16) Command {
	return Command{Kind: CallTimer, Code: finishesClose, Instrument: instrument}
}
