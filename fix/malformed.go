package fix

import (
	"bytes"
	"math"

	"exchange/book"
)

// A message is malformed if its framing is correct but some of its fields are not tag=value.
// Correct framing means that the tags 8, 9 and 35 come first, and that BodyLength and CheckSum are
// right. Such a message arrived intact, so it is not garbled: it is rejected, and uses up its
// sequence number. If we ignored it, we would ask for it again and get the same bytes forever.

// Placeholders for fault.tag, for faults that have no real tag.
const (
	// unreadableTag means that a field's tag is missing or is not a number.
	unreadableTag int32 = math.MinInt32 + iota
	// overlongTag means that the message is too long or has too many fields.
	overlongTag
)

// readMalformed handles a frame that could not be parsed. If the session is active and the framing
// is correct, it rejects the message. It drops any other frame as garbled.
func (a *Acceptor) readMalformed(now int64, frame []byte, why garbledFrame) {
	if a.state != stateActive || !hasValidFraming(frame) {
		a.dropGarbled(why, frame)
		return
	}
	f := a.msg.salvage(frame)
	if !f.found {
		a.dropGarbled(why, frame)
		return
	}
	a.timers.lastIn, a.timers.testing = now, false
	a.sessionFrame(now, &a.msg, f)
}

// answerFault submits the Reject for in.fault.
func (a *Acceptor) answerFault(in *inbound) {
	switch in.fault.tag {
	case unreadableTag:
		a.refuse(in, book.MsgReject).Reason = book.Reason(in.fault.reason)
	case overlongTag:
		a.rejectText(in, faultOf(in.fault.reason, 0), "Message too long")
	default:
		a.reject(in, in.fault)
	}
}

// hasValidFraming reports whether the frame has a correct BodyLength and ends with a correct
// CheckSum.
func hasValidFraming(frame []byte) bool {
	trailer := len(frame) - len("10=000\x01")
	if trailer < 1 || frame[trailer-1] != soh || !bytes.HasPrefix(frame[trailer:], []byte("10=")) {
		return false
	}
	first := bytes.IndexByte(frame, soh)
	if !bytes.HasPrefix(frame[first+1:], []byte("9=")) {
		return false
	}
	second := first + 1 + bytes.IndexByte(frame[first+1:], soh)
	length, ok := parseUint(frame[first+3 : second])
	sum, also := parseUint(frame[trailer+3 : len(frame)-1])
	return ok && also && length == uint64(trailer-second-1) && sum == uint64(checkSum(frame[:trailer]))
}

// salvage fills m.fields with the readable fields of a frame. If the fields cannot all be read, it
// returns the fault for which the message must be rejected. It returns no fault if the frame does
// not begin with the tags 8, 9 and 35, because such a frame is garbled.
func (m *Message) salvage(frame []byte) (f fault) {
	if m.split(frame) == garbledTag {
		f = faultOf(rejectInvalidTag, unreadableTag)
	}
	switch {
	case len(m.fields) < 3 || m.fields[0].tag != tagBeginString || m.fields[1].tag != tagBodyLength ||
		m.fields[2].tag != tagMsgType:
		return fault{}
	case len(m.msgType()) == 0:
		return faultOf(rejectNoValue, tagMsgType)
	case !f.found && len(m.fields) == maxFields:
		return faultOf(rejectOther, overlongTag)
	case !f.found && m.fields[len(m.fields)-1].tag != tagCheckSum:
		// The length of a data field was so large that the field has swallowed the trailer.
		return faultOf(rejectDataFormat, m.fields[len(m.fields)-2].tag)
	}
	return f
}
