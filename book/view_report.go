package book

// Ended is why the order that a Told or CancelRejected is about was cancelled or refused; NoReason:
// it is open or filled.
func (e *Event) Ended() Reason { return Reason(e.Seconds) }

// Details is the number of what the owner said of the order, 0: nothing. It lies where session
// messages have what they refer to, and refusals of OUCH, which drop copies repeat, their code.
func (e *Event) Details() uint32 {
	if e.Kind == SessionMessageSent || e.Kind == Rejected && e.ClientID[0] == NumberedID {
		return 0
	}
	return uint32(e.RefTag) | uint32(e.RefMsgType[0])<<16 | uint32(e.RefMsgType[1])<<24
}

func (e *Event) setDetails(number uint32) {
	e.RefTag, e.RefMsgType = uint16(number), [2]byte{byte(number >> 16), byte(number >> 24)}
}

// Limit is the value of the limit that the Reason of a Rejected, CancelRejected or Cancelled names,
// in the units of its record. Of OutsideCollar it is the edge, in the units of Decimals.
func (e *Event) Limit() int64 {
	if !e.Reason.IsLimit() {
		return 0
	}
	return e.Shown
}

// Original is the report that a CarriedOver repeats, with its own Kind, Index, Time and OutSeq, and
// without what only the feed needs. Of any other event it is that event.
func (e *Event) Original() Event {
	o := *e
	if e.Kind == CarriedOver {
		o.Kind, o.Index, o.Time, o.OutSeq = EventKind(e.Epoch), e.NextIn, int64(e.OldRef), e.InSeq
		o.Epoch, o.NextIn, o.OldRef, o.Flags = 0, 0, 0, e.Flags&^PossResend
	}
	return o
}
