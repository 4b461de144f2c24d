package web

import (
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
)

// A request's way through the log:
//
//  1. execute gives its command a token as InSeq, submits it, and waits.
//  2. Applied knows the command by the token, and notes the result from the events and the market.
//     An order that waits for its turn in a busy instrument has its result in a later command.
//  3. Release ends the wait when the entry may leave the replica.
//
// Tokens count from a random number, so those of other replicas and of earlier runs are not taken
// for this gateway's.

const (
	// maxRequests bounds the requests that wait. The web ports take fewer connections.
	maxRequests = 1 << 12
	// answerWithin is less than the 10 s that ccxt waits, and more than the 5 s after which a
	// replica without a leader stops serving.
	answerWithin = 8 * time.Second
	// inboxPause is how long a request waits before it tries a full inbox again.
	inboxPause = 500 * time.Microsecond
	// failedCatchUpShare is how many times as long as a failed CatchUp took, reads do without it.
	failedCatchUpShare = 10
)

// request is a command that waits for its result. The loop writes the result, and then sends to
// done: true if there is a result.
type request struct {
	token               uint64
	session, instrument uint16
	account             book.ClientID // that a mass cancel selects
	done                chan bool
	entry               uint64 // of the log, with the result

	answer    book.Event // the one with the token
	order     book.WebOrder
	cancelled []uint64 // the orders that a mass cancel has ended
}

// requests are those that wait. The loop takes no lock for them.
type requests struct {
	token   atomic.Uint64
	waiting [maxRequests]atomic.Pointer[request] // by token

	// Of the loop alone.
	sweeping []*request          // mass cancels under way
	inLine   map[uint64]*request // orders that wait for their turn, by token
	applied  []*request          // in the order of their entries
}

// execute has a command of a web session applied, and returns when the result is released.
func (g *Gateway) execute(c *book.Command) (*request, *refusal) {
	r := &request{session: c.Session, instrument: c.Instrument, done: make(chan bool, 1)}
	if c.Kind == book.MassCancel {
		r.account = *c.Account()
	}
	place := g.requests.add(r)
	if place == nil {
		return nil, errBusy
	}
	defer place.Store(nil)
	c.Protocol, c.InSeq = book.Web, r.token
	if c.Kind == book.Enter && c.ClientID[0] == 0 {
		strconv.AppendUint(append(c.ClientID[:0], generatedID), r.token, 10)
	}
	timeout := time.NewTimer(answerWithin)
	defer timeout.Stop()
	for {
		if !g.on.Serving() { // if serving ends later, Refuse finds the request
			return nil, g.notServing()
		}
		if g.on.Submit(c) {
			break
		}
		select {
		case <-timeout.C:
			return nil, errBusy
		case <-time.After(inboxPause):
		}
	}
	select {
	case answered := <-r.done:
		if answered && (r.answer.Kind != 0 || c.Session == 0) {
			return r, nil
		}
	case <-timeout.C:
	}
	return nil, errUnknown
}

// add gives a request a token, and returns its place; nil: there is none.
func (all *requests) add(r *request) *atomic.Pointer[request] {
	for range maxRequests {
		r.token = all.token.Add(1)
		if place := &all.waiting[r.token%maxRequests]; place.CompareAndSwap(nil, r) {
			return place
		}
	}
	return nil
}

// Applied takes each command with its events, right after the market has applied it.
func (g *Gateway) Applied(m *book.Market, c *book.Command, events []book.Event) {
	if c.Protocol == book.Web || len(g.requests.sweeping)+len(g.requests.inLine) > 0 {
		g.applied(m, c, events)
	}
}

func (g *Gateway) applied(m *book.Market, c *book.Command, events []book.Event) {
	all := &g.requests
	switch r := all.waiting[c.InSeq%maxRequests].Load(); {
	case c.Protocol != book.Web || r == nil || r.token != c.InSeq:
	case c.Kind == book.MassCancel && !slices.ContainsFunc(events, r.dropped):
		all.sweeping = append(all.sweeping, r)
	case r.answer.Kind != 0: // a further part of the command's events
	default:
		r.noteAnswer(m, events)
		if r.answer.Kind == 0 && c.Session != 0 && int(c.Session) <= m.NumSessions() && m.Session(c.Session).Waiting > 0 {
			all.awaitTurn(r)
		} else {
			g.await(r)
		}
	}
	for i := 0; i < len(events) && len(all.inLine) > 0; i++ {
		if r := all.inLine[events[i].InSeq]; r != nil && r.session == events[i].Session {
			delete(all.inLine, r.token)
			r.noteAnswer(m, events[i:])
			g.await(r)
		}
	}
	all.sweeping = slices.DeleteFunc(all.sweeping, func(r *request) bool {
		r.noteCancels(m, events)
		if r.answer.Kind != 0 {
			g.await(r)
		}
		return r.answer.Kind != 0
	})
}

func (all *requests) awaitTurn(r *request) {
	if all.inLine == nil {
		all.inLine = map[uint64]*request{}
	}
	all.inLine[r.token] = r
}

func (g *Gateway) await(r *request) {
	r.entry = g.on.Entry()
	g.requests.applied = append(g.requests.applied, r)
}

// dropped tells whether an event says that the book has not executed the request.
func (r *request) dropped(e book.Event) bool {
	return e.Kind == book.CommandDropped && e.InSeq == r.token
}

// noteAnswer keeps the event that answers the request, and its order as it is now.
func (r *request) noteAnswer(m *book.Market, events []book.Event) {
	for i := range events {
		e := &events[i]
		if e.Session != r.session || e.InSeq != r.token {
			continue
		}
		r.answer = *e
		if o := m.WebOrder(r.session, e.OrderID, new(book.ClientID)); o != nil {
			r.order = *o
		} else if e.Kind == book.Told {
			r.order = endedOrder(e, m.Instrument(e.Instrument))
		}
		return
	}
}

// endedOrder is a repeated order that has left the blotter. Its times are no longer known, and
// stand as the beginning of 1970.
func endedOrder(e *book.Event, in book.Instrument) book.WebOrder {
	return book.WebOrder{ID: e.OrderID, Ended: 1, Price: e.Price * in.Tick, StopPrice: e.StopPrice * in.Tick,
		Qty: e.Qty * in.Lot, Cum: e.Cum * in.Lot, Value: e.Notional * in.Tick * in.Lot, ClientID: e.ClientID,
		Instrument: e.Instrument, Side: e.Side, Type: e.Type, TIF: e.TIF, Conditions: e.Conditions, Reason: e.Ended()}
}

// noteCancels keeps the ids of the orders that a mass cancel ends, and its answer.
func (r *request) noteCancels(m *book.Market, events []book.Event) {
	for i := range events {
		switch e := &events[i]; {
		case e.Session != r.session:
		case e.Kind == book.MassCancelled && e.InSeq == r.token:
			r.answer = *e
			return
		case e.Kind == book.Cancelled && e.Reason == book.UserRequest && e.InSeq == 0 && r.selects(m, e) &&
			(r.instrument == 0 || m.Current(r.instrument) == m.Current(e.Instrument)):
			r.cancelled = append(r.cancelled, e.OrderID)
		}
	}
}

// Release answers the requests of the entries up to an index.
func (g *Gateway) Release(index uint64) {
	all, n := &g.requests, 0
	for ; n < len(all.applied) && all.applied[n].entry <= index; n++ {
		all.applied[n].finish(true)
	}
	all.applied = slices.Delete(all.applied, 0, n)
}

// Refuse ends all waits. The replica has stopped serving, and may never see their commands.
func (g *Gateway) Refuse() {
	all := &g.requests
	all.sweeping, all.inLine, all.applied = nil, nil, nil
	for i := range all.waiting {
		if r := all.waiting[i].Load(); r != nil {
			r.finish(false)
		}
	}
}

func (r *request) finish(answered bool) {
	select {
	case r.done <- answered:
	default:
	}
}

// barriers let reads wait until this replica has everything that was decided before they came. One
// barrier is under way at a time, and all reads that come meanwhile share the next one.
//
// A barrier is a call of Exchange.CatchUp. Only if that fails, it is a command that changes
// nothing: that waits for a new leader, and needs no more of it than an order does.
type barriers struct {
	sending sync.Mutex
	// inLogUntil is until when CatchUp is not tried again, monotonic ns. Under sending.
	inLogUntil int64
	mu         sync.Mutex
	next       *barrier // it has not been sent
}

type barrier struct {
	passed sync.Once
	bad    *refusal
}

// catchUp is called before a read. So the read sees each write that any replica has answered.
func (g *Gateway) catchUp(l login) *refusal {
	bad := g.passBarrier()
	if bad == nil && !g.valid(l) {
		return errKey
	}
	return bad
}

func (g *Gateway) passBarrier() *refusal {
	all := &g.barriers
	all.mu.Lock()
	if all.next == nil {
		all.next = new(barrier)
	}
	b := all.next
	all.mu.Unlock()
	b.passed.Do(func() {
		all.sending.Lock()
		defer all.sending.Unlock()
		all.mu.Lock()
		all.next = nil
		all.mu.Unlock()
		if began := g.on.Monotonic(); began >= all.inLogUntil || !g.on.Serving() {
			if g.on.CatchUp() {
				return
			}
			ended := g.on.Monotonic()
			all.inLogUntil = ended + failedCatchUpShare*(ended-began)
		}
		_, b.bad = g.execute(&book.Command{Kind: book.Status})
	})
	return b.bad
}

// read runs a function on the loop, which it must not hold for long.
func (g *Gateway) read(f func(*book.Market)) *refusal {
	if !g.on.Read(f) {
		return g.notServing()
	}
	return nil
}
