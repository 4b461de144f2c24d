package fix

import (
	"bytes"
	"math"

	"exchange/book"
)

// A message is malformed when its frame is sound (8, 9 and 35 first, BodyLength and CheckSum right)
// and its fields are not all tag=value. It came whole, so it is not garbled: it uses its number and
// is rejected. If it were ignored the client would be asked for it, and would send the same bytes
// again, for ever.

// Tags of faults that are about no tag that could be named.
const (
	// unreadableTag: a field's tag is no number, or there is none.
	unreadableTag int32 = math.MinInt32 + iota
	// overlongTag: the message is too long, or has too many fields.
	overlongTag
)

// readMalformed takes a frame that parse refuses, for the reason given.
func (a *Acceptor) readMalformed(now int64, frame []byte, why garbledFrame) {
	if a.state != stateActive || !sound(frame) {
		a.dropGarbled(string(why))
		return
	}
	f := a.msg.salvage(frame)
	if !f.found {
		a.dropGarbled(string(why))
		return
	}
	a.timers.lastIn, a.timers.testing = now, false
	a.sessionFrame(now, &a.msg, f)
}

// answerFault rejects a message for its fault.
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

// sound tells whether a frame ends with its CheckSum, and that and BodyLength are right.
func sound(frame []byte) bool {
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

// salvage fills the table with the fields of a frame that can be read, and gives the first fault of
// the others. There is none if the header cannot be trusted either: 8, 9 and 35 are not the first
// three.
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
		// a data field's length takes the trailer in
		return faultOf(rejectDataFormat, m.fields[len(m.fields)-2].tag)
	}
	return f
}
