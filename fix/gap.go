package fix

import "strconv"

// When a message arrives with a MsgSeqNum that is too high, the messages before it are missing.
// Both the Acceptor and the Initiator handle such a gap in these steps:
//
//  1. gap.keep buffers the early message, and gap.ask says whether to send a ResendRequest.
//  2. As the resent messages arrive, gap.take returns the buffered messages in order.
//  3. If the gap makes no progress (gap.stuck, gap.leftOut), the ResendRequest is sent a second
//     time. If that fails too, the session ends.

// The limits of the buffer for messages that arrive after a gap. A message that does not fit is
// dropped. Either the other side resends it anyway, or it causes a new gap later.
const (
	maxGapMessages = 1024
	maxGapBytes    = 1 << 20
)

// If a gap makes no progress within a timeout, normally 1.2 x HeartBtInt, a second ResendRequest is
// sent. If the timeout passes again without progress, the session ends.
const (
	// maxGapRequests is how many ResendRequests are sent for the same sequence number.
	maxGapRequests = 2
	// noHeartbeatTimeout is the timeout for a gap if heartbeats are off, in ns.
	noHeartbeatTimeout = 36 * nanosPerSecond
	// shortGapTimeout is a shorter timeout for a gap, in ns. It applies if the client has resent
	// messages but left one out: such a client answers the next request at once or never. It also
	// applies if the client may have dropped our ResendRequest.
	shortGapTimeout = nanosPerSecond
)

// gap tracks the missing inbound sequence numbers, and buffers the messages that arrived after
// them.
type gap struct {
	// open is set while we wait for missing messages. The field until is the last missing sequence
	// number. The methods take and passed close the gap once the expected sequence number is above
	// it.
	open  bool
	until uint64
	// frames has copies of the buffered messages, by sequence number. bytes is their total length.
	frames map[uint64]keptFrame
	bytes  int

	// The field missing is the sequence number for which the ResendRequest was last repeated. The
	// field requests counts the ResendRequests for that sequence number.
	missing  uint64
	requests int
	// The field resent is the sequence number of the last resent message that was higher than
	// expected, or 0. The field prompt is set if a resend has left out the expected message, so
	// that shortGapTimeout applies.
	resent uint64
	prompt bool
	// request is the sequence number of the Acceptor's last ResendRequest. passedOver is set if our
	// own resend replaced that request with a GapFill, and the gap has made no progress since. The
	// client may then never have processed the request.
	request    uint64
	passedOver bool
	// lastExpected is the expected sequence number at the last check for progress. The field since
	// is the start of the timeout. It restarts with each progress and each ResendRequest, and also
	// when the Acceptor resends messages or pauses its input for a long answer.
	lastExpected uint64
	since        int64
	// logon is the MsgSeqNum of the client's Logon if the client resends because of our
	// NextExpectedMsgSeqNum (789), and 0 otherwise. Such a resend may stop just before the Logon's
	// sequence number.
	logon uint64
}

// keptFrame is a buffered message that arrived after a gap. The field refused is set if the message
// exceeded the rate limit on arrival. The rate is not checked later, because all buffered messages
// are processed at once when the gap closes.
type keptFrame struct {
	frame   []byte
	fault   fault
	refused bool
}

// ask opens a gap, given its last missing sequence number. It returns true if the caller must send
// a ResendRequest. If a gap is already open, it changes nothing and returns false.
func (g *gap) ask(until uint64) bool {
	if g.open {
		return false
	}
	g.open, g.until = true, until
	g.missing, g.resent, g.lastExpected, g.request, g.prompt, g.passedOver = 0, 0, 0, 0, false, false
	return true
}

// again counts another ResendRequest for the expected sequence number, and restarts the timeout. It
// returns false if that request would exceed maxGapRequests.
func (g *gap) again(now int64, expected uint64) bool {
	if g.missing != expected {
		// The ResendRequest that opened the gap counts as the first, because it asked for all later
		// messages.
		g.missing, g.requests = expected, 1
	}
	g.requests++
	g.lastExpected, g.since, g.passedOver = expected, now, false
	return g.requests <= maxGapRequests
}

// sentAgain is called after we have resent our messages in the range from..to. If our own
// ResendRequest was in that range, a GapFill has replaced it. The client may have dropped the
// original request as too early, so sentAgain shortens the timeout for repeating the request.
func (g *gap) sentAgain(now int64, expected, from, to uint64) {
	if g.open && from <= g.request && g.request <= to {
		g.lastExpected, g.since, g.passedOver = expected, now, true
	}
}

// neverCame returns the text of the Logout that ends a session because a gap stays open.
func neverCame(expected uint64) string {
	return "MsgSeqNum " + strconv.FormatUint(expected, 10) + " was asked for twice and did not come in order"
}

// leftOut is called for a resent message whose sequence number is higher than expected. This shows
// that the resend left out the expected message, or that the message was garbled. leftOut returns
// true only for the first such message of each resend, so that the caller asks again only once.
func (g *gap) leftOut(seq uint64) bool {
	first := seq <= g.resent || g.resent == 0
	g.resent = seq
	g.prompt = g.prompt || first
	return first
}

// stuck reports whether the gap has made no progress for so long that the ResendRequest must be
// repeated. The argument heartbeat is HeartBtInt in ns.
func (g *gap) stuck(now int64, expected uint64, heartbeat int64) bool {
	if !g.open {
		return false
	}
	if g.lastExpected != expected {
		g.lastExpected, g.since, g.prompt, g.passedOver = expected, now, false, false
	}
	timeout := heartbeat * 6 / 5
	switch {
	case g.prompt, g.passedOver:
		timeout = shortGapTimeout
	case heartbeat == 0:
		timeout = noHeartbeatTimeout
	}
	return now-g.since >= timeout
}

// keep buffers a copy of a frame that arrived after the gap. It does nothing if the buffer is full
// or already has a frame with this sequence number.
func (g *gap) keep(seq uint64, kept keptFrame) {
	if len(g.frames) >= maxGapMessages || g.bytes+len(kept.frame) > maxGapBytes {
		return
	}
	if _, twice := g.frames[seq]; twice {
		return
	}
	if g.frames == nil {
		g.frames = make(map[uint64]keptFrame)
	}
	kept.frame = append([]byte(nil), kept.frame...)
	g.frames[seq] = kept
	g.bytes += len(kept.frame)
}

// take removes and returns the buffered frame with the expected sequence number, if there is one.
// It also closes the gap if no message is missing any more.
func (g *gap) take(expected uint64) (kept keptFrame, ok bool) {
	if g.open && expected > g.until {
		g.open = false
	}
	kept, ok = g.frames[expected]
	if ok {
		delete(g.frames, expected)
		g.bytes -= len(kept.frame)
	}
	return kept, ok
}

// onlyLogon reports whether the only message missing before the next buffered one is the client's
// Logon. The Logon was handled on arrival, so the caller can skip its sequence number.
func (g *gap) onlyLogon(expected uint64) bool {
	_, follows := g.frames[expected+1]
	return follows && g.logon == expected
}

// passed is called after a SequenceReset has raised the expected sequence number. It drops the
// buffered frames below that number, and closes the gap if nothing is missing any more.
func (g *gap) passed(expected uint64) {
	for seq, kept := range g.frames {
		if seq < expected {
			delete(g.frames, seq)
			g.bytes -= len(kept.frame)
		}
	}
	if g.open && expected > g.until {
		g.open = false
	}
}

func (g *gap) clear() { *g = gap{} }
