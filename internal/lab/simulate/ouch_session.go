package simulate

import (
	"errors"
	"fmt"
	"hash/crc64"

	"exchange/book"
	"exchange/fix"
	trader "exchange/internal/client"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// ouchSession is the session of an OUCH client: the real initiator, and the client's orders by
// their UserRefNums. It words each report as the ExecutionReport that says the same, so that both
// protocols meet the same blotter and the same model.
type ouchSession struct {
	initiator *ouch.Initiator
	c         *client
	closed    string // why the connection is over; empty: it is not
	ready     bool   // logged in, when it was last looked
	following bool   // it has had a message on this connection
	misled    bool   // a deposed leader has refused a login since the last message
	since     int64  // when the connection began

	orders   map[book.ClientID]*ouchOrder // by the id that each was entered under
	byNumber map[uint32]*ouchOrder        // by every UserRefNum that each has had
	received uint64                       // the last sequence number
	missed   bool                         // a reset has cost a report, so the initiator's view of the orders is out of date
}

// ouchOrder is what the client knows of an order.
type ouchOrder struct {
	id       book.ClientID // of the request that entered or last replaced it
	number   uint32        // that request's UserRefNum
	qty, cum int64
	over     bool
	// change is the place among the client's operations of a cancel or replacement under way; 0:
	// none is. There is one at a time, because a Canceled does not say which request it answers.
	change int
}

const ouchPassword = "SIMULATE"

func newOUCHSession(c *client) *ouchSession {
	s := &ouchSession{c: c, orders: map[book.ClientID]*ouchOrder{}, byNumber: map[uint32]*ouchOrder{}}
	s.initiator = ouch.NewInitiator(ouch.InitiatorConfig{
		Username: c.name, Password: ouchPassword, Number: 1, OnReport: s.take, OnSessionEnd: s.sessionEnded,
		Silence: c.w.plan.silence(),
	})
	return s
}

func (s *ouchSession) Connect(wall int64) {
	s.closed, s.ready, s.following, s.since = "", false, false, s.c.w.net.Now()
	s.initiator.Connected(wall)
}

// Receive: a login is refused only if its session has ended, or by a deposed leader, which lacks
// the latest messages. The initiator then needs one more login to find that its session goes on.
func (s *ouchSession) Receive(wall int64, b []byte) {
	err := s.initiator.Receive(wall, b)
	if err == nil {
		return
	}
	s.closed, s.misled = err.Error(), s.misled || s.c.link.deposed
	if e, is := errors.AsType[*ouch.LoginError](err); !is || e.Reason != soupbin.SessionNotAvailable ||
		!s.c.missedReset() && !s.misled {
		s.c.w.violated("%s: %v", s.c.name, err)
	}
}

// Hangup: a reset does not cut a sound connection off. The end of its session comes first.
func (s *ouchSession) Hangup(int64) {
	c, l := s.c, s.c.link
	s.closed = "connection lost"
	if !s.initiator.Ready() || !s.following || !c.missedReset() || l.broken || l.logsOut || c.away {
		return
	}
	if r := c.w.replicas[l.server]; r.v != nil && r.serves && r.servesFrom <= s.since && c.stalled <= s.since {
		c.w.violated("%s is cut off by a reset after message %d of %d, without the end of its session", c.name,
			s.received, c.ledger.last(c.generation))
	}
}

// sessionEnded: a client that is connected has had all messages of the session.
func (s *ouchSession) sessionEnded([]ouch.Request) {
	c := s.c
	switch last := c.ledger.last(c.generation); {
	case !c.missedReset():
		c.w.violated("%s: its session ends without a reset", c.name)
	case s.initiator.Ready(): // by the login to the next one
	case s.following && s.received != last:
		c.w.violated("%s: its session ends after message %d of %d", c.name, s.received, last)
	default:
		s.closed = "the session has ended"
		c.w.came[ouchSessionEnds]++
	}
	c.abandon()
	s.received = 0
}

func (s *ouchSession) Active() bool           { return s.closed == "" && s.initiator.Ready() }
func (s *ouchSession) Logout(wall int64)      { s.initiator.Logout(wall) }
func (s *ouchSession) Bytes() []byte          { return s.initiator.Bytes() }
func (s *ouchSession) Sent(n int)             { s.initiator.Sent(n) }
func (s *ouchSession) Closed() (bool, string) { return s.closed != "", s.closed }
func (s *ouchSession) disconnected()          {}

func (s *ouchSession) tend(wall int64) (mayAsk bool) {
	if err := s.initiator.Tick(wall); err != nil {
		s.closed = err.Error()
	}
	if !s.ready && s.initiator.Ready() && s.c.waiting > 0 {
		s.c.w.came[ouchResends]++
	}
	s.ready = s.initiator.Ready()
	return true
}

func (s *ouchSession) request(o *operation) {
	order := s.orders[o.order]
	if o.kind != 'D' && (order.change != 0 || s.c.operations[s.c.byID[o.order]].abandoned) ||
		o.kind == 'G' && s.c.w.poison.underWay { // this client cannot follow a rejected Replace
		o.kind, o.order, o.orig = 'D', o.id, book.ClientID{}
	}
	r := ouchRequest(o)
	if o.kind != 'D' {
		r.UserRefNum, r.OrigUserRefNum = order.number, order.number
		o.orig, o.requeues, o.void = order.id, true, order.over
		if !o.void {
			order.change = len(s.c.operations)
		}
	}
	number, err := s.initiator.Send(o.sentAt, &r)
	if err != nil {
		s.c.w.violated("%s cannot send %s: %v", s.c.name, o.text(), err)
	}
	if o.kind == 'D' {
		order = &ouchOrder{id: o.id, number: number}
		s.orders[o.id], s.byNumber[number] = order, order
	}
}

// ouchRequest words a request, without its UserRefNums.
func ouchRequest(o *operation) ouch.Request {
	if o.kind == 'F' {
		return ouch.Request{Type: ouch.CancelOrder}
	}
	r := ouch.Request{
		Type: ouch.EnterOrder, Side: ouchSides[o.side], Quantity: uint32(o.qty), Price: uint64(o.price),
		Symbol: ouch.MakeSymbol(o.symbol), ClOrdID: ouch.MakeClOrdID(trader.Text(o.id)), TimeInForce: ouch.TIFDay,
		Display: ouch.DisplayVisible, Capacity: ouch.CapacityAgency, Sweep: 'N', Cross: ouch.CrossNone,
	}
	switch {
	case o.kind == 'G':
		r.Type = ouch.ReplaceOrder
	case o.tif == book.FillOrKill:
		r.TimeInForce = ouch.TIFImmediate
		r.Tags.Set(ouch.TagMinQty, uint64(o.qty))
	case o.tif == book.ImmediateOrCancel:
		r.TimeInForce = ouch.TIFImmediate
	}
	return r
}

var ouchSides = [...]byte{book.Buy: ouch.SideBuy, book.Sell: ouch.SideSell}

// ouchTypes are the messages that the events of a simulation become.
var ouchTypes = map[book.EventKind]ouch.ReportType{
	book.Accepted: ouch.Accepted, book.Rejected: ouch.Rejected, book.Replaced: ouch.Replaced,
	book.Filled: ouch.Executed, book.Cancelled: ouch.Canceled,
}

// take follows one message, after comparing it with what the state machine made for its number.
func (s *ouchSession) take(number uint64, m *ouch.Report) {
	c := s.c
	if !s.following {
		s.following, s.misled = true, false
		c.loggedOn()
	}
	s.skipRepeated()
	s.received++
	if number != s.received {
		c.w.violated("%s got message %d in place of %d", c.name, number, s.received)
	}
	said := c.numbered(number)
	if said == nil || c.w.fail != nil || said.kind == book.SystemEventOccurred && m.Type == ouch.SystemEvent ||
		said.kind == book.SessionMessageSent && m.Type == ouch.QueryAnswer {
		return
	}
	if said.report == noReport {
		c.w.violated("%s: message %d is %c, the state machine made an event of kind %d", c.name, number, m.Type, said.kind)
		return
	}
	r := &c.ledger.reports[said.report]
	want := ouchTypes[r.Kind]
	if r.Kind == book.Cancelled && m.Type == ouch.Replaced && m.State != ouch.StateLive {
		want = ouch.Replaced // down to what was filled
	}
	if m.Type != want || m.UserRefNum != r.ClientID.Number() {
		c.w.violated("%s: message %d is %c about UserRefNum %d, the state machine made %s about %d", c.name, number,
			m.Type, m.UserRefNum, r.text(), r.ClientID.Number())
		return
	}
	c.w.came[ouchReports]++
	if c.arrives(said, number, crc64.Checksum(m.AppendTo(nil), sumTable)|1, false, false) {
		s.follow(m, r)
		c.learnMissed()
	}
}

// skipRepeated passes over the next messages as far as they repeat reports that the client has had.
// The initiator must drop exactly those.
func (s *ouchSession) skipRepeated() {
	for c := s.c; s.received < c.ledger.last(c.generation); s.received++ {
		if said := c.numbered(s.received + 1); said.kind != book.CarriedOver || c.ledger.reports[said.report].sum == 0 {
			return
		}
		c.w.came[repeatedReports]++
	}
}

func (s *ouchSession) learn(r *report) {
	var m ouch.Report
	m.FromEvent(&r.Event, instruments{})
	s.missed = true
	s.follow(&m, r)
}

// instruments is an ouch.Directory with the tick and the lot of all instruments.
type instruments struct{ ouch.EmptyDirectory }

func (instruments) InstrumentByNumber(number uint16) (ouch.Instrument, bool) {
	return ouch.Instrument{Number: number, Tick: priceTick, Lot: 1}, true
}

// follow applies a report to its order, and to the requests under way.
func (s *ouchSession) follow(m *ouch.Report, r *report) {
	c, order := s.c, s.byNumber[m.UserRefNum]
	if m.Type == ouch.Replaced {
		order = s.byNumber[m.OrigUserRefNum]
	}
	if order == nil || order.over {
		c.w.violated("%s: %s is %c about UserRefNum %d, which is no open order", c.name, r.text(), m.Type, m.UserRefNum)
		return
	}
	execution := s.execution(order, m)
	execution.Seq, execution.OrderID = r.OutSeq, r.OrderID
	execution.ExecIDLen = uint8(copy(execution.ExecID[:], r.execID))
	c.hear(&execution, r)
	if c.w.fail != nil {
		return
	}
	if order.over && order.change != 0 { // the end of the order is all the answer that there is
		c.giveUp(&c.operations[order.change])
		order.change = 0
		c.w.came[ouchSilences]++
	}
	s.checkOrder(&execution)
}

// execution applies a report to its order, and gives the ExecutionReport that says the same.
func (s *ouchSession) execution(order *ouchOrder, r *ouch.Report) fix.Received {
	m := fix.Received{MsgType: [2]byte{'8'}, ClOrdID: order.id, Price: int64(r.Price)}
	switch r.Type {
	case ouch.Accepted:
		m.ExecType, order.qty = '0', int64(r.Quantity)
	case ouch.Rejected:
		m.ExecType = '8'
	case ouch.Executed:
		m.ExecType, m.LastPx, m.LastQty = 'F', int64(r.Price), int64(r.Quantity)
		order.cum += m.LastQty
	case ouch.Replaced:
		m.ExecType, order.qty = '5', max(order.cum, s.c.operations[order.change].qty)
		s.checkReplaced(order, r)
		s.answer(order, &m)
		order.id, order.number = m.ClOrdID, r.UserRefNum
		s.byNumber[r.UserRefNum] = order
	case ouch.Canceled:
		m.ExecType = '4'
		if r.Reason == 'U' {
			s.answer(order, &m)
		}
		order.qty -= int64(r.Quantity)
	}
	id := trader.Text(order.id)
	if r.Type != ouch.Executed && r.Type != ouch.Canceled && r.ClOrdID != ouch.MakeClOrdID(id) {
		s.c.w.violated("%s: UserRefNum %d was %s, and is answered as %s", s.c.name, r.UserRefNum, id, r.ClOrdID[:])
	}
	m.OrderQty, m.CumQty, m.LeavesQty = order.qty, order.cum, order.qty-order.cum
	order.over = m.LeavesQty == 0
	return m
}

// checkReplaced: a Replaced has the open quantity.
func (s *ouchSession) checkReplaced(order *ouchOrder, r *ouch.Report) {
	if want := order.qty - order.cum; int64(r.Quantity) != want {
		s.c.w.violated("%s: UserRefNum %d is replaced with the quantity %d in place of %d", s.c.name, r.UserRefNum,
			r.Quantity, want)
	}
}

// answer makes a report the answer to the change that is under way.
func (s *ouchSession) answer(order *ouchOrder, m *fix.Received) {
	if order.change == 0 {
		s.c.w.violated("%s: order %s is changed on request, and no request is in flight", s.c.name, trader.Text(order.id))
		return
	}
	o := &s.c.operations[order.change]
	m.ClOrdID, m.OrigClOrdID, order.change = o.id, order.id, 0
}

// checkOrder: no request is answered while an earlier one still waits. A request that was skipped
// would otherwise pass for one that came too late, once its order is filled.
func (s *ouchSession) checkOrder(m *fix.Received) {
	c := s.c
	if !c.reports[len(c.reports)-1].answer {
		return
	}
	for i := range c.byID[m.ClOrdID] {
		if o := &c.operations[i]; o.answers == 0 && !o.void && !o.abandoned {
			c.w.violated("%s: request %s is answered before %s", c.name, trader.Text(m.ClOrdID), o.text())
		}
	}
}

func (s *ouchSession) settled() bool {
	return s.Active() && s.c.waiting == 0 && s.c.upToDate(s.received)
}

func (s *ouchSession) String() string {
	return fmt.Sprintf("logged in %v, closed %q, next in %d", s.initiator.Ready(), s.closed, s.received+1)
}

func (s *ouchSession) ownID(id book.ClientID) book.ClientID {
	if order := s.byNumber[id.Number()]; order != nil && order.number == id.Number() {
		return order.id
	}
	return id
}

// checkEnd: the initiator's own view of the orders is the client's.
func (s *ouchSession) checkEnd() {
	if _, open := s.initiator.AnyOrder(); !s.missed && open != len(s.c.blotter.Open) || s.initiator.Unanswered() > 0 {
		s.c.w.violated("%s: its initiator has %d open orders and %d unanswered requests; %d orders are open", s.c.name,
			open, s.initiator.Unanswered(), len(s.c.blotter.Open))
	}
}
