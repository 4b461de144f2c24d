package fix

import (
	"bytes"
	"math"
	"strconv"
	"strings"
)

// A request takes these steps:
//
//  1. Send stores it. It gets its sequence number at once, unless the sequence numbers are not
//     certain. Then it is queued until a Logon is accepted (sendQueue).
//  2. If a connection loses it, the venue asks for a resend.
//  3. With InitiatorConfig.Recover, its answer removes it from the store (takeAnswer). For other
//     messages than those about orders, a proof that the venue has taken them does so (takeProof).
//  4. If its sequence number becomes void before that, it is queued again. It is then repeated with
//     PossResend if the venue would recognize it. Otherwise the program is told (nextDoubt).

const (
	// While the session is logged on, a store with InitiatorConfig.Recover may grow to this size.
	// That is more than the buffers of a connection hold, so a fast sender is not refused.
	maxSentMessages = 256 << 10
	maxSentBytes    = 64 << 20
	// proofAfter is how long a message stays without an answer before the client asks for a proof,
	// in ns. The TestReqID is proofPrefix, followed by the TestRequest's own sequence number.
	proofAfter  = nanosPerSecond
	proofPrefix = "taken-"
	// anyDay is the day of a request that the program itself has chosen to repeat.
	anyDay = math.MaxInt64

	inDoubtText = "in doubt: this request may have been executed, and is not sent again; ask for the order's status"
)

// Send sends an application message, and returns its sequence number. body has the fields after the
// header, each as tag=value SOH. If the session is not logged on, the message is only stored (see
// Initiator), and may get another sequence number later.
//
// Send returns 0 if it has not taken the message, because the store is full or End was called.
func (i *Initiator) Send(now int64, msgType string, body []byte) uint64 {
	if i.ended || !i.makeRoom(body) {
		return 0
	}
	r := sentRecord{time: now, day: i.period.day, msgType: msgType, body: body}
	if i.resumes {
		r.doubtful, r.day = true, anyDay
	}
	_, seq := i.Numbers()
	waits := i.renumbers || len(i.sent.queue()) > 0
	i.sent.add(r)
	if waits {
		return seq
	}
	stored := i.sent.number(seq)
	i.nextOut++
	if i.state == initiatorActive {
		i.transmit(now, stored, false)
	}
	return seq
}

// makeRoom drops the oldest messages that the store need not keep, until the body fits. It reports
// whether the store can take the body.
func (i *Initiator) makeRoom(body []byte) bool {
	s := &i.sent
	for !s.fits(body, i.cfg.SentMessages, i.cfg.SentBytes) {
		if s.numbered == 0 || !s.records[0].untracked && s.records[0].seq >= i.proven {
			return i.state == initiatorActive && s.fits(body, maxSentMessages, maxSentBytes)
		}
		s.remove(0)
	}
	return true
}

// End is for a session that will not connect again. From then on, Send takes no message. With
// InitiatorConfig.Recover, End returns how many requests about orders are unanswered. They stay in
// the state that AppendState writes.
func (i *Initiator) End() (unanswered int) {
	i.ended = true
	for k := range i.sent.records {
		if r := &i.sent.records[k]; r.changesOrders() && !r.untracked {
			unanswered++
		}
	}
	return unanswered
}

// transmit encodes an application message into Bytes, either for the first time or as a resend.
func (i *Initiator) transmit(now int64, r *sentRecord, possDup bool) {
	if !r.transmitted && !r.doubtful {
		r.day = i.period.day
	}
	r.transmitted = true
	r.untracked = r.untracked || !i.cfg.Recover
	e := encoderOn(i.out)
	i.ctx.possResend = r.possResend
	// SendingTime must not be earlier than OrigSendingTime, even if the clock was set back.
	header(&e, i.context(max(now, r.time), possDup), r.msgType, r.seq, r.time, nil)
	i.ctx.possResend = false
	e.fields(r.body)
	i.out = e.finish()
	i.timers.lastOut = now
}

// sendQueue sends the queued messages. It stops at a doubtful one while messages of the venue are
// missing, because they may have its answer. It also stops at one that nextDoubt must take.
func (i *Initiator) sendQueue(now int64) {
	for i.state == initiatorActive && len(i.sent.queue()) > 0 {
		if r := &i.sent.queue()[0]; r.doubtful && !(i.caughtUp() && i.mayRepeat(r)) {
			return
		}
		r := i.sent.number(i.nextOut)
		i.nextOut++
		r.possResend = r.doubtful && extra(r.body, tagPossResend) == nil
		r.renew(now)
		i.transmit(now, r, false)
	}
}

// caughtUp reports whether the client has all messages up to the venue's last Logon.
func (i *Initiator) caughtUp() bool {
	return i.state == initiatorActive && !i.resetting && i.nextIn >= i.answerSeq
}

// mayRepeat reports whether PossResend keeps the venue from executing the request a second time.
// The venue remembers today's and yesterday's requests. But under cluster version 20 it may execute
// yesterday's mass cancel again, and the client does not know the version.
func (i *Initiator) mayRepeat(r *sentRecord) bool {
	today := i.period.day
	switch {
	case !r.changesOrders(), r.day == anyDay:
		return true
	case r.day == 0:
		return false
	}
	return r.day == today || r.day+1 == today && r.msgType != "q"
}

// resend answers a request for the sequence numbers in the range begin..end, where an end of 0
// means all later messages. It sends the stored messages again with 43=Y and OrigSendingTime, and
// GapFills for all others.
func (i *Initiator) resend(now int64, begin, end uint64) {
	if end == 0 || end >= i.nextOut {
		end = i.nextOut - 1
	}
	next := max(begin, 1)
	for k := i.sent.from(next); k < i.sent.numbered; k++ {
		r := &i.sent.records[k]
		if r.seq > end {
			break
		}
		if r.seq > next {
			i.out = encodeGapFill(i.out, next, r.seq, i.context(now, true))
		}
		i.transmit(now, r, true)
		next = r.seq + 1
	}
	if next <= end {
		i.out = encodeGapFill(i.out, next, end+1, i.context(now, true))
	}
	i.timers.lastOut = now
}

// answeredTypes returns the MsgTypes of the requests whose first answer the message can be.
func answeredTypes(m *Received) string {
	switch {
	case m.Is("3"), m.Is("j"):
		return "DFGHq"
	case m.Is("9"):
		return "FG"
	case m.Is("r"):
		return "q"
	case m.Is("b") && m.OrigClOrdID[0] == 0: // not the acknowledgement of a failed side
		return "iZ"
	case !m.Is("8"):
		return ""
	case string(m.ExecID[:m.ExecIDLen]) == "0": // a status report, in any FIX version
		return "DFGH"
	case m.ExecType == '0', m.ExecType == '8':
		return "D"
	case m.OrigClOrdID[0] != 0 && m.LastQty == 0:
		return "FG"
	}
	return ""
}

// takeAnswer removes the oldest request that a message answers, and reports whether there was one.
func (i *Initiator) takeAnswer(m *Message, answer *Received) bool {
	types, id := answeredTypes(answer), m.get(tagClOrdID)
	if types == "" {
		return false
	}
	if answer.Is("b") {
		id = m.get(tagQuoteID)
	}
	for k := range i.sent.records {
		r := &i.sent.records[k]
		byNumber := answer.RefSeqNum != 0 && answer.RefSeqNum == r.seq
		byID := len(id) > 0 && bytes.Equal(id, r.id) && strings.Contains(types, r.msgType)
		if !byNumber && !byID || !r.transmitted && !r.doubtful {
			continue
		}
		if byNumber {
			copy(answer.ClOrdID[:], r.id) // The program may know the request under another number.
		}
		// A repetition can be refused, for its rate or its age, although the original was executed.
		if answer.Is("j") || answer.Is("9") {
			isRepetition := r.possResend || r.doubtful && extra(r.body, tagPossResend) != nil
			answer.InDoubt = r.changesOrders() && isRepetition
		}
		seq, certain := r.seq, !r.doubtful
		i.sent.remove(k)
		if certain {
			i.takeProof(seq)
		}
		return true
	}
	return false
}

// askForProof sends a TestRequest if a message has had no answer for a while. The venue works in
// order, so its Heartbeat proves that it has taken all earlier messages.
func (i *Initiator) askForProof(now int64) {
	k := i.sent.from(i.proven)
	if k == i.sent.numbered || now-max(i.sent.records[k].time, i.proofAskedAt, i.timers.started) < proofAfter {
		return
	}
	i.sendProofRequest(now)
}

func (i *Initiator) sendProofRequest(now int64) {
	i.proofAskedAt = now
	id := proofPrefix + strconv.FormatUint(i.nextOut, 10)
	i.admin(now, "1", func(e *encoder) { e.text(tagTestReqID, id) })
}

func (i *Initiator) takeHeartbeat(m *Message) {
	number, ours := bytes.CutPrefix(m.get(tagTestReqID), []byte(proofPrefix))
	if seq, ok := parseUint(number); ours && ok && !i.resetting {
		i.takeProof(seq)
	}
}

// takeProof notes that the venue has used all sequence numbers below seq. A request about an order
// stays until its answer comes, because it may wait at the venue, and a reset may lose that answer.
func (i *Initiator) takeProof(seq uint64) {
	for k := i.sent.from(i.proven); k < i.sent.numbered && i.sent.records[k].seq < seq; {
		switch r := &i.sent.records[k]; {
		case r.untracked, !r.changesOrders():
			i.sent.remove(k)
		default:
			i.passedOver = i.passedOver || !r.transmitted
			k++
		}
	}
	i.proven = max(i.proven, seq)
}

// nextDoubt returns the index of a request whose fate the client cannot find out, or -1. Either the
// request cannot be repeated safely, or another run has used its sequence number.
func (i *Initiator) nextDoubt() int {
	for k := 0; i.passedOver && k < i.sent.numbered && i.sent.records[k].seq < i.proven; k++ {
		if !i.sent.records[k].transmitted {
			return k
		}
	}
	i.passedOver = false
	if queue := i.sent.queue(); len(queue) > 0 && queue[0].doubtful && i.caughtUp() && !i.mayRepeat(&queue[0]) {
		return i.sent.numbered
	}
	return -1
}

// reportDoubt removes a request, and tells the program in the form of a BusinessMessageReject.
func (i *Initiator) reportDoubt(now int64, k int) {
	r, e := &i.sent.records[k], encoderOn(nil)
	header(&e, &EncodeContext{Version: i.cfg.Version, Sender: i.cfg.Target, Target: i.cfg.Sender, SendingTime: now},
		"j", 0, 0, nil)
	e.text(tagText, inDoubtText)
	e.text(tagRefMsgType, r.msgType)
	e.bytes(tagBusinessRejectRefID, r.id)
	e.uint(tagBusinessRejectReason, businessOther)
	notice := Received{MsgType: [2]byte{'j'}, InDoubt: true, SendingTime: now, Text: inDoubtText, Raw: e.finish()}
	copy(notice.ClOrdID[:], r.id)
	copy(notice.OrigClOrdID[:], extra(r.body, tagOrigClOrdID))
	i.received = append(i.received, notice)
	i.sent.remove(k)
}
