package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// The views of the reports about orders.

// Ended returns why the order of a Told or CancelRejected was cancelled or refused; NoReason: it is
// open or filled.
func (e *Event) Ended() Reason { return Reason(e.Seconds) }

func (e *Event) setEnded(why Reason) { e.Seconds = uint16(why) }

// Details returns the number of the order's optional fields in the DetailsTable; 0: it has none.
// Session messages have other values in its place, and so have the rejects of OUCH and their drop
// copies.
func (e *Event) Details() uint32 {
	if e.Kind == SessionMessageSent || e.Kind == Rejected && e.ClientID[0] == NumberedID {
		return 0
	}
	return unpackDetails(e.RefTag, e.RefMsgType)
}

// SetDetails packs the number that Details returns.
func (e *Event) SetDetails(number uint32) { e.RefTag, e.RefMsgType = packDetails(number) }

func packDetails(number uint32) (low uint16, high [2]byte) {
	return uint16(number), [2]byte{byte(number >> 16), byte(number >> 24)}
}

func unpackDetails(low uint16, high [2]byte) uint32 {
	return uint32(low) | uint32(uint16(high[0])|uint16(high[1])<<8)<<16
}

// Limit returns the value of the limit that the Reason of a Rejected, CancelRejected or Cancelled
// names, in the units of its change record. Of OutsideCollar it is the edge, in the units of
// Decimals.
func (e *Event) Limit() int64 {
	if !e.Reason.IsLimit() {
		return 0
	}
	return e.Shown
}

// setReason packs a reason, with the value of the limit if the reason names one.
func (e *Event) setReason(why Reason, limit int64) {
	e.Reason = why
	if why.IsLimit() {
		e.Shown = limit
	}
}

// StatusCount says how many answers a Status of all orders has, and how many follow the event.
type StatusCount struct{ Total, Following int64 }

func (e *Event) setStatusCount(n StatusCount) { e.LastQty, e.Shown = n.Total, n.Following }

// StatusCount unpacks a Told with the Code StatusOfAll.
func (e *Event) StatusCount() StatusCount { return StatusCount{e.LastQty, e.Shown} }

// Source returns the session and the sequence number of a report. For a drop copy it returns those
// of the report that was copied.
func (e *Event) Source() (session uint16, outSeq uint64) {
	if e.Flags&DropCopy != 0 {
		return e.Seconds, e.InSeq
	}
	return e.Session, e.OutSeq
}

// setCopyOf makes the event a drop copy of a report. It is still to be sent.
func (e *Event) setCopyOf(report *Event) {
	e.set(report)
	e.Feed, e.FeedSeq = 0, 0
	e.Seconds, e.InSeq, e.Flags = report.Session, report.OutSeq, DropCopy|report.Flags&Amended
}

// setOriginal packs the kind, index, time and sequence number of the report that a CarriedOver
// repeats. The event must have been sent, since that writes the same fields.
func (e *Event) setOriginal(o *Event) {
	e.Epoch, e.NextIn, e.OldRef = uint32(o.Kind), o.Index, uint64(o.Time)
	if o.Flags&DropCopy == 0 { // a copy has its Source there
		e.InSeq = o.OutSeq
	}
}

// Original returns the report that a CarriedOver repeats, with its own Kind, Index, Time and
// OutSeq, and without the fields that only the feed needs. It returns any other event as it is.
func (e *Event) Original() Event {
	o := *e
	if e.Kind == CarriedOver {
		o.Kind, o.Index, o.Time, o.OutSeq = EventKind(e.Epoch), e.NextIn, int64(e.OldRef), e.InSeq
		o.Epoch, o.NextIn, o.OldRef, o.Flags = 0, 0, 0, e.Flags&^PossResend
	}
	return o
}

// massCancelAnswer is the content of a MassCancelled. firstIndex is the Index at which an answer
// that is repeated was first given; 0: it is not repeated.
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
	e.Code, e.Instrument, e.Side, e.Flags, e.Reason, e.Qty, e.OrderID = a.scope, a.instrument, a.side, a.flags, a.why, a.orders, a.firstIndex
}

// massCancelOutcome packs a MassCancelled as the outcome of an order without a number.
func (e *Event) massCancelOutcome() clientid.Outcome {
	k := levels.Kind{Session: e.Session, Instrument: e.Instrument, Side: uint8(e.Side), Type: e.Code, TIF: e.Flags}
	return clientid.Outcome{ID: e.Index, Notional: e.Qty, Why: uint64(e.Reason), Kind: k.Word()}
}

// repeatedMassCancel unpacks such an outcome.
func repeatedMassCancel(r *clientid.Outcome) massCancelAnswer {
	k := levels.KindOf(r.Kind)
	return massCancelAnswer{k.Type, k.Instrument, Side(k.Side), k.TIF, Reason(r.Why), r.Notional, r.ID}
}
