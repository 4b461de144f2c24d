package simulate

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"exchange/book"
	"exchange/fix"
	trader "exchange/internal/client"
)

// client is a trader of either protocol, with an order flow of its own and a memory of all reports
// that it has received.
type client struct {
	w        *world
	number   int // session number in the market, from 1
	name     string
	protocol book.Protocol
	copies   bool // it is a drop copy, and makes no requests
	rng      *rand.Rand
	session  session
	link     *link // nil: not connected
	due      int64
	retryAt  int64
	stalled  int64 // reads and writes nothing until then
	trouble  trouble
	nextAt   int64 // of the next request
	server   int   // where it connects to next

	blotter    *trader.Blotter
	operations []operation
	byID       map[book.ClientID]int
	waiting    int
	reports    []clientReport

	ledger     *ledger
	generation int // of the sequence numbers of its last Logon
	taken      int // how many of the ledger's reports it knows

	// lateLogins counts its logins without an answer: they may still be on their way to the log.
	lateLogins  int
	lastLoginAt int // the replica that the last one in the log came through

	// Of its habits.
	double *double // nil: there is none
	visits int     // of the double
	away   bool    // it does not connect
	goneAt int64   // when its session's last connection ended, as far as the state machine knows
	// connected: the state machine counts its session as connected.
	connected bool
}

// session is the part of a client that depends on its protocol: fixSession or ouchSession. It
// checks the sequence numbers, and passes each report on to client.hear once.
type session interface {
	terminal
	// tend follows the messages that have come and runs the timers.
	tend(wall int64) (mayAsk bool)
	// request sends a request. It first changes what the protocol cannot say.
	request(*operation)
	// learn takes a report that a reset has cost.
	learn(*report)
	// Active tells whether the client is logged on.
	Active() bool
	Logout(wall int64)
	// Closed tells that the connection is over, and why. The client then calls disconnected.
	Closed() (bool, string)
	disconnected()
	// settled tells whether the client is logged on, has every message that the state machine has
	// made for it, and awaits no answer. String says how the session stands.
	settled() bool
	String() string
	// ownID is the client's id for an order that has this one in the market.
	ownID(book.ClientID) book.ClientID
	// checkEnd checks what must hold when everything is settled.
	checkEnd()
}

const (
	// priceSteps is how many prices clients use, from the lowest.
	priceSteps  = 8
	lowestPrice = 10_0000 // 1/10,000
	priceTick   = 100
)

func (w *world) newClient(k int) *client {
	c := &client{
		w: w, number: k + 1, name: sender(k), protocol: w.plan.protocol(k), copies: k+1 == w.plan.copies,
		rng: rand.New(rand.NewPCG(w.rng.Uint64(), w.rng.Uint64())), server: w.rng.IntN(w.plan.members()),
		blotter: trader.NewBlotter(), byID: map[book.ClientID]int{}, ledger: &w.truth.ledgers[k+1],
	}
	if c.protocol == book.OUCH {
		c.session = newOUCHSession(c)
		return c
	}
	s := newFIXSession(c)
	c.session = s
	if w.habits.doubles {
		c.double = newDouble(s)
	}
	return c
}

// step is what the client does when it runs.
func (c *client) step() {
	now, wall := c.w.net.Now(), c.w.wall()
	if now < c.stalled {
		return
	}
	if c.double != nil {
		c.double.step(now, wall)
	}
	if c.link == nil {
		c.connect(now)
		return
	}
	l := c.link
	l.receive(c.session, c.rng, now)
	if c.session.tend(wall) && c.wantsToAsk(now) {
		c.nextAt = now + c.rng.Int64N(1+c.w.think)
		c.ask(now, wall)
	}
	l.send(c.session, now)
	c.checkConnection(l)
	if closed, why := c.session.Closed(); closed {
		c.checkClosed(l, why)
		c.w.say(0, "%s is disconnected: %s", c.name, why)
		l.clientClosed = true
		c.link = nil
		c.session.disconnected()
		c.retryAt = now + c.rng.Int64N(4*c.w.plan.heartbeat)
		if c.double != nil {
			c.double.come(now)
		}
	}
}

func (c *client) wantsToAsk(now int64) bool {
	return now >= c.nextAt && now >= c.w.hushUntil && c.waiting < c.w.plan.window && c.hasRequests()
}

func (c *client) hasRequests() bool { return !c.copies && len(c.operations) < c.w.quota }

// connect tries the next replica.
func (c *client) connect(now int64) {
	if now < c.retryAt || c.away {
		return
	}
	at := c.server
	c.server = (c.server + 1) % len(c.w.replicas)
	c.retryAt = now + c.rng.Int64N(2*c.w.plan.heartbeat)
	c.link = c.w.dial(at, c.protocol, c.session)
	if s, is := c.session.(*fixSession); is && c.link != nil && s.slowLogon {
		s.slowLogon = false
		c.link.up.pieces[0].at += slowLogonBeats * c.w.plan.heartbeat
	}
}

// hear takes a report, once.
func (c *client) hear(m *fix.Received, r *report) {
	c.checkKnownToVoters(r)
	if c.copies {
		return
	}
	faults := c.blotter.FaultCount
	c.blotter.Take(m)
	if c.blotter.FaultCount > faults {
		c.w.violated("%s: %s", c.name, c.blotter.Faults[len(c.blotter.Faults)-1])
		return
	}
	h := clientReport{
		index: r.Index, session: c.number, id: m.ClOrdID, orig: m.OrigClOrdID, order: m.OrderID, exec: m.ExecType,
		price: m.LastPx, qty: m.LastQty, cum: m.CumQty, left: m.LeavesQty,
	}
	if m.Is("9") {
		h.exec = 'R'
	} else if h.exec == 'C' {
		h.exec = '4' // an expiry is a cancel like the exchange's others
	}
	if at, known := c.byID[m.ClOrdID]; known && c.operations[at].answeredBy(&h) {
		h.answer = true
		c.answered(&c.operations[at], r)
		c.w.mix(r.Index, m.Seq)
	}
	c.reports = append(c.reports, h)
}

// answered: a request is executed once, and not after a reset that it preceded.
func (c *client) answered(o *operation, r *report) {
	o.answers++
	if o.answers > 1 {
		c.w.violated("%s: request %s is answered again, by %s", c.name, o.text(), r.text())
	}
	if o.sent && r.resets != o.resets {
		c.w.violated("%s: request %s was sent before a reset, and is executed after it: %s", c.name, o.text(), r.text())
	}
	o.halted = c.w.halted(o.symbol, r.Index)
	o.returned, o.index, o.position, o.day = c.w.net.Now(), r.Index, r.position, r.day
	if !o.abandoned {
		c.waiting--
	}
}

// giveUp ends the wait for a request's answer.
func (c *client) giveUp(o *operation) {
	if o.answers == 0 && !o.void && !o.abandoned {
		o.abandoned = true
		c.waiting--
	}
}

// abandon gives up all unanswered requests: the sequence numbers are reset.
func (c *client) abandon() {
	for i := range c.operations {
		c.giveUp(&c.operations[i])
	}
}

// ask sends a request.
func (c *client) ask(now, wall int64) {
	o := operation{client: c.number, kind: 'D', called: now, symbol: c.w.plan.symbols[c.rng.IntN(len(c.w.plan.symbols))], side: book.Side(c.rng.IntN(2))}
	o.id = c.nextID()
	o.order = o.id
	o.price, o.qty = lowestPrice+priceTick*c.rng.Int64N(priceSteps), 1+c.rng.Int64N(20)
	switch c.rng.IntN(8) {
	case 0:
		o.tif = book.ImmediateOrCancel
	case 1:
		o.tif = book.FillOrKill
	case 2, 3:
		c.change(&o)
	case 4:
		if c.rng.IntN(3) == 0 {
			o.symbol = "NONE"
		} else if c.rng.IntN(2) == 0 {
			c.repeat(&o)
		}
	}
	if c.w.plan.days != nil && c.protocol == book.FIX && o.tif == book.Day && c.rng.IntN(2) == 0 {
		o.tif = book.GoodTillCancel
	}
	o.sentAt, o.sent, o.resets, o.stale = wall, c.session.Active(), c.ledger.resets, c.missedReset()
	c.session.request(&o)
	c.byID[o.id] = len(c.operations)
	c.operations = append(c.operations, o)
	if !o.void {
		c.waiting++
	}
}

// executed lists the requests that were answered or still may be.
func (c *client) executed() []operation {
	return slices.DeleteFunc(slices.Clone(c.operations), func(o operation) bool {
		return o.void || o.abandoned && o.answers == 0
	})
}

func (c *client) nextID() book.ClientID {
	return trader.ClientID(fmt.Sprintf("%s-%d", c.name, len(c.operations)+1))
}

// repeat gives the order an id that the client has used before, for a request that was answered;
// false: there is none. An OUCH client repeats UserRefNums only after a login, and over several
// days a request must have an id of its own to be told from its resends.
func (c *client) repeat(o *operation) bool {
	if len(c.operations) == 0 || c.w.o.Small || c.protocol == book.OUCH || c.w.plan.days != nil {
		return false
	}
	was := &c.operations[c.rng.IntN(len(c.operations))]
	if was.answers == 0 || c.operations[c.byID[was.id]].answers == 0 {
		return false
	}
	o.id, o.order, o.symbol, o.side = was.id, was.order, was.symbol, was.side
	return true
}

// change makes the request one that cancels or replaces an earlier order, open or not.
func (c *client) change(o *operation) {
	if len(c.operations) == 0 {
		return
	}
	for range 4 {
		was := &c.operations[c.rng.IntN(len(c.operations))]
		if was.symbol == "NONE" {
			continue
		}
		if _, open := c.blotter.Open[was.id]; !open && c.rng.IntN(4) > 0 {
			continue
		}
		o.kind, o.orig, o.order, o.symbol, o.side = 'F', was.id, was.order, was.symbol, was.side
		if c.rng.IntN(2) == 0 {
			o.kind = 'G'
			if c.rng.IntN(2) == 0 {
				o.price = was.price
			}
		}
		return
	}
}
