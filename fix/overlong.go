package fix

import "bytes"

// In an active session, a message that is longer than the limit is skipped and then rejected,
// unless its BodyLength is above maxPassed. The framer counts its bytes and computes its checksum
// as they arrive. It keeps only the first bytes, which have the MsgSeqNum for the Reject. Ending
// the session instead would not help: the client would resend the same message after every Logon.

const (
	// maxPassed is the largest BodyLength of a message that is skipped. A larger BodyLength ends
	// the session.
	maxPassed = 16 << 20
	// keptHead is how many bytes are kept of a skipped message. It is enough for the header.
	keptHead = 1 << 10
)

// passing is the framer's state while it skips a message that is too long.
type passing struct {
	head []byte
	// The field left is the number of bytes that are still to come before the trailer. The field
	// sum is the checksum of the bytes so far.
	left int
	sum  byte
}

// passOver starts to skip the current message, for which framer.next has returned frameOversize. It
// returns false if the BodyLength is not plausible: it is above maxPassed, or it claims that the
// message is within the limit.
func (f *framer) passOver() bool {
	in := f.buf[f.r:f.w]
	body, length, status := f.bodyLength(in)
	if status != frameReady || length > maxPassed || body+length+len("10=000\x01") <= f.limit {
		return false
	}
	f.passing = &passing{left: body + length}
	f.scanned = 0
	return true
}

// pass skips the received bytes of the overlong message. At the end of the message, it returns the
// message's first bytes, cut after the last complete field.
func (f *framer) pass() ([]byte, frameStatus) {
	p := f.passing
	in := f.buf[f.r:f.w]
	n := min(p.left, len(in))
	p.head = append(p.head, in[:min(n, keptHead-len(p.head))]...)
	p.sum += byte(checkSum(in[:n]))
	p.left -= n
	f.r += n
	trailer := in[n:]
	if p.left > 0 || len(trailer) < len("10=000\x01") {
		return nil, frameMore
	}
	f.passing = nil
	sum, ok := parseUint(trailer[3:6])
	if !bytes.HasPrefix(trailer, []byte("10=")) || trailer[6] != soh || !ok || sum != uint64(p.sum) {
		return nil, frameGarbled // framer.next then searches the remaining bytes for the start of a message
	}
	f.r += len("10=000\x01")
	return p.head[:bytes.LastIndexByte(p.head, soh)+1], frameOverlong
}

// readOverlong rejects a message that was too long. head has the message's first fields.
func (a *Acceptor) readOverlong(now int64, head []byte) {
	a.msg.salvage(head)
	a.timers.lastIn, a.timers.testing = now, false
	if a.state == stateActive {
		a.sessionFrame(now, &a.msg, faultOf(rejectOther, overlongTag))
	}
}
