package fix

import (
	"bytes"

	"exchange/book"
)

// The book keeps reports until a receipt says that the client has them, and sends the others again
// after a reset. That a report was written does not show this: the client may be gone. A client has
// a message
//
//   - when it sends anything HeartBtInt after the message was written, or after receiptWindow later
//     messages;
//   - when it answers a Logout that followed the message;
//   - when it has logged out itself, and the connection ends without an error after the answer.

// receiptWindow bounds the messages of a busy session that are in doubt, to twice as many.
const receiptWindow = 4096

// receipts follows what a connection has written.
type receipts struct {
	// from is the lowest number that was written.
	from uint64
	// next is the receipt that is to be given next, for what was written until nextAt. To is 0
	// while all is confirmed. The last report was written at lastAt; more: it is behind To.
	next           book.Receipt
	nextAt, lastAt int64
	more           bool
	// loggedOut: the client's Logout was a regular one. final: it has all that was written.
	loggedOut, final bool
}

// clientClock tells when the client's last message was sent. The message may have waited in the
// socket, and its client may be gone since.
type clientClock struct {
	// sent is the last SendingTime, 0: none. behind is how far the client's clock is behind ours,
	// by the message that has waited least.
	sent, behind int64
}

func (c *clientClock) note(now, sent int64) {
	if c.sent == 0 || now-sent < c.behind {
		c.behind = now - sent
	}
	c.sent = sent
}

// written notes that reports up to a number have been written.
func (r *receipts) written(now int64, number uint64) {
	r.lastAt, r.more = now, r.next.To != 0
	if !r.more {
		r.next, r.nextAt = book.Receipt{From: r.from, To: number}, now
	}
}

// resent notes that the client has asked for the numbers from one on. What was written before is in
// doubt again: a client with a gap puts later messages aside.
func (r *receipts) resent(now int64, from, last uint64) {
	r.from, r.next.To = min(r.from, from), 0
	r.written(now, last)
}

// confirm submits the next receipt if it is due. The client has just sent a message.
func (a *Acceptor) confirm(now int64) {
	r, patience := &a.receipts, a.timers.heartbeat
	if patience == 0 {
		patience = unpacedPatience
	}
	if r.next.To == 0 || a.state != stateActive || a.resend.active {
		return
	}
	sent := a.clientClock.sent + a.clientClock.behind
	if sent-r.nextAt < patience && a.lastOut-r.next.To < receiptWindow {
		return
	}
	if r.more && sent-r.lastAt >= patience {
		r.next.To, r.more = a.lastOut, false
	}
	a.sessionMessage(0, 0).Confirm(r.next)
	r.next.To = 0
	if r.more {
		r.written(r.lastAt, a.lastOut)
	}
}

// saysTooLow tells whether a client logs out because our sequence number was too low. It has not
// taken our messages then.
func saysTooLow(logout *Message) bool {
	return bytes.Contains(bytes.ToLower(logout.get(tagText)), []byte("too low"))
}

// encodeCarriedOver appends a report of an earlier stream under its new number.
func encodeCarriedOver(dst []byte, ev *book.Event, ctx *EncodeContext) []byte {
	original := ev.Original()
	ctx.possResend = ev.Flags&book.PossResend != 0
	dst = encodeExecutionReport(dst, &original, ev, ctx)
	ctx.possResend = false
	return dst
}

// encodeReportsLost appends the BusinessMessageReject that tells a client of reports which could
// not be carried over.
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
