package fix

import (
	"bytes"

	"exchange/book"
)

// After a reset of the sequence numbers, the state machine sends again all reports that the client
// may have missed. A receipt tells it which reports the client has received, so that it can drop
// them. Writing a report to the socket proves nothing, because the client may be gone. A message
// counts as received in these cases:
//
//   - The client sends any message at least HeartBtInt after our message was written, or after we
//     have written receiptWindow further messages.
//   - The client answers a Logout that we sent after the message.
//   - The client logs out, we answer, and the connection then ends without an error.
//
// The first case is no proof, so the state machine still keeps the fills. If the client then closes
// the connection without an error, it has left nothing unread, and the Disconnect command repeats
// the last receipt as a proof.

// receiptWindow limits how many messages stay unconfirmed on a busy connection. Normally one of our
// messages counts as received when the client sends something at least HeartBtInt later. Once we
// have written receiptWindow further messages, the client's next message is enough. So a client
// that keeps sending has at most about twice this many unconfirmed messages.
const receiptWindow = 4096

// receipts tracks the messages that a connection has written and the client has not yet confirmed.
type receipts struct {
	// The field from is the lowest sequence number that this connection has written, including
	// resends.
	from uint64
	// The field next is the pending receipt, which will be submitted when it is due. next.To is 0
	// if there is none. The receipt covers the messages that were written up to the time nextAt.
	// The field more is set if further messages were written after those, and so need another
	// receipt. lastAt is the time of the latest write that the method written has recorded.
	next           book.Receipt
	nextAt, lastAt int64
	more           bool
	// loggedOut is set if the client has sent a Logout with the expected MsgSeqNum, whose text does
	// not say that our sequence number was too low. The field final is set if the client is known
	// to have received every message.
	loggedOut, final bool
	// The field submitted is the last receipt that the method confirm has submitted. The field
	// proven is the same receipt once the client has closed the connection without an error.
	submitted, proven book.Receipt
}

// clientClock estimates when the client sent its last message, by our clock. The time of arrival is
// not good enough: the message may have waited in the socket, and the client may have died since.
type clientClock struct {
	// The field sent is the client's last SendingTime, or 0. The field behind is how far the
	// client's clock is behind ours, as measured with the message that had the shortest delay.
	sent, behind int64
}

func (c *clientClock) note(now, sent int64) {
	if c.sent == 0 || now-sent < c.behind {
		c.behind = now - sent
	}
	c.sent = sent
}

// written records that the messages up to a sequence number have been written.
func (r *receipts) written(now int64, number uint64) {
	r.lastAt, r.more = now, r.next.To != 0
	if !r.more {
		r.next, r.nextAt = book.Receipt{From: r.from, To: number}, now
	}
}

// resent records that we have resent messages. The resend had no holes from the sequence number
// from on, and last is the sequence number of our newest message. All messages up to last count as
// just written, because a client with a gap does not process later messages until the gap is
// closed.
func (r *receipts) resent(now int64, from, last uint64) {
	r.from = min(r.from, from)
	r.next.To = 0
	r.written(now, last)
}

// confirm tells the state machine which messages the client has received, if the next such receipt
// is due. It is called when a message from the client has just arrived.
func (a *Acceptor) confirm(now int64) {
	r, delay := &a.receipts, a.timers.heartbeat
	if delay == 0 {
		delay = noHeartbeatTimeout
	}
	if r.next.To == 0 || a.state != stateActive || a.resend.active {
		return
	}
	sent := a.clientClock.sent + a.clientClock.behind
	if sent-r.nextAt < delay && a.lastOut-r.next.To < receiptWindow {
		return
	}
	if r.more && sent-r.lastAt >= delay {
		r.next.To, r.more = a.lastOut, false
	}
	a.sessionMessage(0, 0).Confirm(r.next)
	r.submitted = r.next
	r.next.To = 0
	if r.more {
		r.written(r.lastAt, a.lastOut)
	}
}

// saysTooLow reports whether the client's Logout says that our sequence number was too low. Such a
// client has not processed our messages.
func saysTooLow(logout *Message) bool {
	return bytes.Contains(bytes.ToLower(logout.get(tagText)), []byte("too low"))
}

// encodeCarriedOver appends a report from before a reset of the sequence numbers, under its new
// sequence number.
func encodeCarriedOver(dst []byte, ev *book.Event, ctx *EncodeContext) []byte {
	original := ev.Original()
	ctx.possResend = ev.Flags&book.PossResend != 0
	dst = encodeExecutionReport(dst, &original, ev, ctx)
	ctx.possResend = false
	return dst
}

// encodeReportsLost appends the BusinessMessageReject which says that the exchange has dropped some
// reports from before a reset, and so cannot send them again.
func encodeReportsLost(dst []byte, ev *book.Event, ctx *EncodeContext) []byte {
	e := encoderOn(dst)
	header(&e, ctx, "j", ev.OutSeq, ev.Time, nil)
	e.uint(tagRefSeqNum, ev.InSeq)
	e.bytes(tagText, append(appendUint([]byte("up to "), uint64(ev.Qty)),
		" reports from before the reset are no longer kept: ask for the status of your orders"...))
	e.char(tagRefMsgType, 'A')
	e.uint(tagBusinessRejectReason, businessOther)
	return e.finish()
}
