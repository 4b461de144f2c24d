package simulate

import (
	"bytes"
	"fmt"
	"hash/crc64"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/fix"
	trader "exchange/internal/client"
)

// fixSession is the session of a FIX client: the real initiator, and a memory of the sequence
// numbers that it has received.
type fixSession struct {
	*fix.Initiator
	c    *client
	seen []content // by sequence number

	// Of its habits.
	numbers renumber
	conduct
	// asksStatus: it has logged on after a reset, and will ask for its orders.
	asksStatus bool
}

// content is what is remembered of a sequence number: that it came, and for an application message
// a checksum of what must never change.
type content struct {
	received bool
	sum      uint64
}

const (
	logonPatience = 2 * time.Second
	tooLow        = "MsgSeqNum too low"
)

func newFIXSession(c *client) *fixSession {
	w := c.w
	s := &fixSession{c: c, seen: make([]content, 1, 256), conduct: conduct{fresh: true, bySeq: map[uint64]int{}}}
	s.Initiator = fix.NewInitiator(fix.InitiatorConfig{
		Sender: c.name, Target: venue, Username: w.username(c.name), HeartBtInt: uint16(1 + w.rng.IntN(5)),
		SendNextExpected: w.rng.IntN(2) == 0, Precision: fix.Microseconds, LogonTimeout: int64(logonPatience),
		LogoutTimeout: int64(time.Second), SentMessages: 256, SentBytes: 64 << 10, ResetOnLogon: s.resetsOnLogon(),
		Silence: w.plan.silence(),
	})
	return s
}

func (s *fixSession) tend(wall int64) (mayAsk bool) {
	received := s.Received()
	for i := 0; i < len(received) && s.c.w.fail == nil; i++ {
		s.take(&received[i])
	}
	s.Tick(wall)
	if s.asksStatus && s.idle() && !s.numbers.asked {
		s.asksStatus = false
		s.askStatus(wall)
	}
	s.resetNumbers(wall)
	return !s.numbers.asked && !s.early
}

// take follows one message.
func (s *fixSession) take(m *fix.Received) {
	s.checkTimes(m)
	s.checkRecovery(m)
	if m.Is("A") && !m.Duplicate {
		s.takeLogon(m)
	}
	s.follow(m)
	switch {
	case m.Duplicate:
	case m.Is("8"), m.Is("9"):
		s.takeReport(m)
	case m.Is("3"), m.Is("j") && !s.refusedAsOld(m):
		s.c.w.violated("%s: a message was rejected: %s", s.c.name, m.Text)
	}
}

// takeLogon takes the answer to a Logon, which may begin a generation of sequence numbers.
func (s *fixSession) takeLogon(m *fix.Received) {
	if string(valueOf(m.Raw, "141")) == "Y" {
		s.renumbered()
	}
	if s.c.loggedOn() {
		s.seen, s.asksStatus = s.seen[:1], s.c.w.plan.days != nil
		// A client with old numbers passes the messages below the one that it expects. The ledger
		// shows whether a report is among them. The number 1 may have been a Logout's.
		for n := uint64(1); n == 1 || !s.fresh && n < m.Seq; n++ {
			s.seen = append(s.seen, content{received: true})
		}
	}
	s.fresh, s.early = false, false
}

// takeReport compares a report with what the state machine made for its sequence number.
func (s *fixSession) takeReport(m *fix.Received) {
	c := s.c
	said := c.numbered(m.Seq)
	switch {
	case said == nil:
		return
	case said.kind == book.Told:
		s.takeStatus(m, said)
		return
	case said.report == noReport:
		c.w.violated("%s: message %d is a report, the state machine made an event of kind %d", c.name, m.Seq, said.kind)
		return
	}
	r := &c.ledger.reports[said.report]
	if id := string(m.ExecID[:m.ExecIDLen]); m.Is("8") && (id != r.execID || m.OrderID != r.OrderID) {
		c.w.violated("%s: message %d has ExecID %s and is about order %d, the state machine made %s", c.name, m.Seq, id,
			m.OrderID, r.text())
	}
	s.checkAccount(m, r)
	if c.arrives(said, m.Seq, contentOf(m.Raw), m.PossDup, string(valueOf(m.Raw, "97")) == "Y") {
		c.hear(m, r)
		c.learnMissed()
	}
}

// checkAccount: each report of an order has its Account, on whatever day it is sent.
func (s *fixSession) checkAccount(m *fix.Received, r *report) {
	owner := s.c
	if owner.copies {
		session, _ := r.Source()
		owner = s.c.w.clients[session-1]
	}
	at, known := owner.byID[m.ClOrdID]
	if owner.w.plan.days == nil || owner.protocol != book.FIX || !known || !m.Is("8") || m.ExecType == '8' {
		return
	}
	if got, want := string(valueOf(m.Raw, "1")), account(&owner.operations[at]); got != want {
		s.c.w.violated("%s: %s has the Account %q in place of %s", s.c.name, r.text(), got, want)
	}
}

// execTypes are the ExecTypes of the events.
var execTypes = map[book.EventKind]byte{
	book.Accepted: '0', book.Rejected: '8', book.Filled: 'F', book.Cancelled: '4', book.Reduced: '5', book.Replaced: '5',
}

func (s *fixSession) learn(r *report) {
	m := fix.Received{
		MsgType: [2]byte{'8'}, Seq: r.OutSeq, ExecType: execTypes[r.Kind], ClOrdID: r.ClientID, OrigClOrdID: r.OrigID,
		OrderID: r.OrderID, Price: r.Price * priceTick, OrderQty: r.Qty, CumQty: r.Cum, LeavesQty: r.Leaves,
	}
	m.ExecIDLen = uint8(copy(m.ExecID[:], r.execID))
	switch r.Kind {
	case book.Filled:
		m.LastPx, m.LastQty = r.LastPrice*priceTick, r.LastQty
	case book.CancelRejected:
		m.MsgType[0] = '9'
	}
	s.c.hear(&m, r)
}

// follow keeps an eye on the numbers: each is given once, with one content for ever.
func (s *fixSession) follow(m *fix.Received) {
	if m.Is("5") {
		s.noteRefusal(m.Text)
	}
	if m.Is("5") && strings.HasPrefix(m.Text, tooLow) && (s.c.w.plan.days == nil || !s.fresh) {
		s.c.w.violated("%s is logged out: %s", s.c.name, m.Text)
		return
	}
	last := m.Seq
	if m.Is("4") {
		last = max(m.Seq, m.NewSeqNo-1)
	}
	for uint64(len(s.seen)) <= last && last < 1<<20 {
		s.seen = append(s.seen, content{})
	}
	for n := m.Seq; n <= last; n++ {
		s.seen[n].received = true
	}
	if !m.Is("8") && !m.Is("9") && !m.Is("j") {
		return
	}
	sum := contentOf(m.Raw)
	if was := s.seen[m.Seq].sum; was != 0 && was != sum {
		s.c.w.violated("%s: number %d has two contents, now: %s", s.c.name, m.Seq, fix.Readable(m.Raw))
	}
	s.seen[m.Seq].sum = sum
}

// checkTimes: what is sent again was not sent first at a later time, whatever the clocks of the
// leaders say.
func (s *fixSession) checkTimes(m *fix.Received) {
	if sent, first := valueOf(m.Raw, "52"), valueOf(m.Raw, "122"); string(first) > string(sent) {
		s.c.w.violated("%s: message %d is sent again with OrigSendingTime (122) %s, later than SendingTime (52) %s", s.c.name, m.Seq, first, sent)
	}
}

// valueOf is the first value of a tag in a frame; nil: it has none.
func valueOf(frame []byte, tag string) []byte {
	for rest := frame; len(rest) > 0; {
		var f []byte
		f, rest, _ = bytes.Cut(rest, []byte{1})
		if len(f) > len(tag) && f[len(tag)] == '=' && string(f[:len(tag)]) == tag {
			return f[len(tag)+1:]
		}
	}
	return nil
}

var sumTable = crc64.MakeTable(crc64.ECMA)

// contentOf sums a frame without the fields that a repetition may change.
func contentOf(frame []byte) (sum uint64) {
	for len(frame) > 0 {
		end := bytes.IndexByte(frame, 1)
		if end < 0 {
			end = len(frame) - 1
		}
		field := frame[:end+1]
		frame = frame[end+1:]
		tag, _, _ := bytes.Cut(field, []byte{'='})
		switch string(tag) {
		case "8", "9", "10", "34", "43", "52", "97", "122":
		default:
			sum = crc64.Update(sum, sumTable, field)
		}
	}
	return sum | 1
}

func (s *fixSession) request(o *operation) { s.bySeq[s.send(o)] = len(s.c.operations) }

// send gives a request to the initiator, and returns its MsgSeqNum.
func (s *fixSession) send(o *operation) uint64 {
	if s.c.w.plan.days != nil {
		return s.Send(o.sentAt, string(o.kind), withAccount(o))
	}
	out := fix.Order{
		ClOrdID: trim(&o.id), OrigClOrdID: trim(&o.orig), Symbol: []byte(o.symbol), Side: o.side, TIF: o.tif,
		Price: o.price, Qty: o.qty,
	}
	switch o.kind {
	case 'D':
		return s.NewOrderSingle(o.sentAt, &out)
	case 'F':
		return s.OrderCancelRequest(o.sentAt, &out)
	}
	return s.OrderCancelReplaceRequest(o.sentAt, &out)
}

var (
	sides        = [...]string{book.Buy: "1", book.Sell: "2"}
	timesInForce = map[book.TimeInForce]string{
		book.Day: "0", book.GoodTillCancel: "1", book.ImmediateOrCancel: "3", book.FillOrKill: "4",
	}
)

// withAccount is the body of a request whose order has an Account, which a fix.Order has not.
func withAccount(o *operation) []byte {
	body := fields("11", trader.Text(o.id), "54", sides[o.side], "55", o.symbol,
		"60", time.Unix(0, o.sentAt).UTC().Format("20060102-15:04:05.000"))
	if o.kind != 'D' {
		body = append(body, fields("41", trader.Text(o.orig))...)
	}
	if o.kind != 'F' {
		body = append(body, fields("1", account(o), "38", strconv.FormatInt(o.qty, 10), "40", "2",
			"44", fix.FormatPrice(o.price), "59", timesInForce[o.tif])...)
	}
	return body
}

// account is the Account of a request's order. Each order has its own, so a mix-up shows.
func account(o *operation) string { return "FUND-" + trader.Text(o.order) }

// fields writes tags and their values.
func fields(pairs ...string) (body []byte) {
	for i := 0; i < len(pairs); i += 2 {
		body = fmt.Appendf(body, "%s=%s\x01", pairs[i], pairs[i+1])
	}
	return body
}

func trim(id *book.ClientID) []byte {
	n := 0
	for n < len(id) && id[n] != 0 {
		n++
	}
	return id[:n]
}

// idle tells whether the client is logged on with nothing missing and nothing unanswered.
func (s *fixSession) idle() bool { return s.Active() && !s.GapOpen() && s.c.waiting == 0 }

func (s *fixSession) settled() bool {
	in, _ := s.Numbers()
	return s.idle() && !s.numbers.asked && s.c.upToDate(in-1)
}

func (s *fixSession) String() string {
	closed, why := s.Closed()
	in, out := s.Numbers()
	return fmt.Sprintf("gap %v, closed %v %s, next in %d out %d", s.GapOpen(), closed, why, in, out)
}

func (s *fixSession) ownID(id book.ClientID) book.ClientID { return id }

func (s *fixSession) checkEnd() {
	for n := 1; n < len(s.seen); n++ {
		if !s.seen[n].received {
			s.c.w.violated("%s never received number %d", s.c.name, n)
		}
	}
}
