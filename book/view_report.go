package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
	"exchange/book/internal/state"
)

// Some fields of Event have a different meaning in each kind of event, and a view is a method that
// gives such a field its proper name. This file has the views for reports about orders.

// Ended returns the reason why an order was cancelled or rejected. The event must be a status
// report (of kind Told) or a CancelRejected. It returns NoReason if the order is open or filled.
func (e *Event) Ended() Reason { return Reason(e.Seconds) }

func (e *Event) setEnded(why Reason) { e.Seconds = uint16(why) }

// Details returns the number under which the DetailsTable stores the order's optional fields, or 0
// if there are none. It always returns 0 for session messages, and for OUCH rejects and their drop
// copies, because those events use the same bytes for other values.
func (e *Event) Details() uint32 {
	number := unpackDetails(e.RefTag, e.RefMsgType)
	if number == 0 || e.Kind == SessionMessageSent || e.Kind == Rejected && e.ClientID[0] == NumberedID {
		return 0
	}
	return number
}

// SetDetails stores the number that Details returns.
func (e *Event) SetDetails(number uint32) { e.RefTag, e.RefMsgType = packDetails(number) }

func packDetails(number uint32) (low uint16, high [2]byte) {
	return uint16(number), [2]byte{byte(number >> 16), byte(number >> 24)}
}

func unpackDetails(low uint16, high [2]byte) uint32 {
	return uint32(low) | uint32(uint16(high[0])|uint16(high[1])<<8)<<16
}

// Limit returns the value of the limit that caused a Rejected, CancelRejected or Cancelled event,
// or 0 if the event's Reason is not a limit. For OutsideCollar, the value is the price at the edge
// of the collar. Reason.LimitDecimals gives the value's decimals.
func (e *Event) Limit() int64 {
	if !e.Reason.IsLimit() {
		return 0
	}
	return e.Shown
}

// setReason sets the event's Reason. If the reason is a limit, it also stores the limit's value.
func (e *Event) setReason(why Reason, limit int64) {
	e.Reason = why
	if why.IsLimit() {
		e.Shown = limit
	}
}

// StatusCount is part of each answer to a mass status request. Total is the count of all those
// answers, and Following is how many of them come after this one.
type StatusCount struct{ Total, Following int64 }

func (e *Event) setStatusCount(n StatusCount) { e.LastQty, e.Shown = n.Total, n.Following }

// StatusCount returns the counts from an answer to a mass status request. That is an event of kind
// Told with the Code StatusOfAll.
func (e *Event) StatusCount() StatusCount { return StatusCount{e.LastQty, e.Shown} }

// Source returns the session and the outbound sequence number of a report. For a drop copy, it
// returns the session and the sequence number of the original report. See also Quiet.
func (e *Event) Source() (session uint16, outSeq uint64) {
	if e.Flags&DropCopy != 0 {
		return e.Seconds, e.InSeq
	}
	if e.Quiet() {
		return e.Session, e.InSeq
	}
	return e.Session, e.OutSeq
}

// setCopyOf makes the event a drop copy of a report. The caller must then send the event.
func (e *Event) setCopyOf(report *Event) {
	e.set(report)
	e.Feed, e.FeedSeq = 0, 0
	e.Seconds, e.Flags = report.Session, DropCopy|report.Flags&Amended
	if report.OutSeq != 0 { // A quiet event has its number in InSeq already.
		e.InSeq = report.OutSeq
	}
}

// setOriginal fills an event of kind CarriedOver, which repeats an earlier report o. It stores that
// report's Kind, Index, Time and OutSeq. Call it after Market.send, which overwrites some of the
// same fields.
func (e *Event) setOriginal(o *Event) {
	e.Epoch, e.NextIn, e.OldRef = uint32(o.Kind), o.Index, uint64(o.Time)
	if o.Flags&DropCopy == 0 { // a drop copy keeps the original report's sequence number in InSeq
		e.InSeq = o.OutSeq
	}
}

// Original returns the earlier report that an event of kind CarriedOver repeats. The result has the
// report's original Kind, Index, Time and OutSeq, but lacks the fields that only the feed needs. A
// drop copy gets the OutSeq of the report that it copies. For any other kind of event, Original
// returns an unchanged copy.
func (e *Event) Original() Event {
	o := *e
	if e.Kind == CarriedOver {
		o.Kind, o.Index, o.Time, o.OutSeq = EventKind(e.Epoch), e.NextIn, int64(e.OldRef), e.InSeq
		o.Epoch, o.NextIn, o.OldRef, o.Flags = 0, 0, 0, e.Flags&^PossResend
	}
	return o
}

// massCancelAnswer is the content of a MassCancelled event. firstIndex is 0 in the first answer to
// a request. In a repeated answer, it is the Index of the first answer.
type massCancelAnswer struct {
	scope      byte
	instrument uint16
	side       Side
	flags      uint8
	why        Reason
	orders     int64
	firstIndex uint64
}

func (e *Event) setMassCancelAnswer(a massCancelAnswer) {
	e.Code, e.Instrument, e.Side, e.Flags = a.scope, a.instrument, a.side, a.flags
	e.Reason, e.Qty, e.OrderID = a.why, a.orders, a.firstIndex
}

// massCancelOutcome converts a MassCancelled event into an Outcome, so that the table of client
// order ids can keep it for a repeated request. Its Number is 0, which distinguishes it from the
// outcome of an order.
func (e *Event) massCancelOutcome() clientid.Outcome {
	k := levels.Kind{Session: e.Session, Instrument: e.Instrument, Side: uint8(e.Side), Type: e.Code, TIF: e.Flags}
	return clientid.Outcome{ID: e.Index, Notional: e.Qty, Why: uint64(e.Reason), Kind: k.Word(),
		Price: accountHash(&e.OrigID)}
}

// accountHash stands for a mass cancel's account in an Outcome, which has no room for the text. It
// is 0 if there is no account.
func accountHash(account *ClientID) int64 {
	if account[0] == 0 {
		return 0
	}
	return int64(clientid.Hash(state.Seed, account.raw()))
}

// repeatedMassCancel reverses massCancelOutcome, and returns the answer to send again.
func repeatedMassCancel(r *clientid.Outcome) massCancelAnswer {
	k := levels.KindOf(r.Kind)
	return massCancelAnswer{k.Type, k.Instrument, Side(k.Side), k.TIF, Reason(r.Why), r.Notional, r.ID}
}
