package web

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
)

// A request that changes the market takes these steps:
//
//  1. The method execute puts a unique token into the command's field InSeq, submits the command,
//     and waits.
//  2. The method Applied recognizes the command by its token, and records the result. If an order
//     is queued for a busy instrument, its result comes with the events of a later command.
//  3. The method Release wakes the request when the log entry's results may be sent to clients.
//
// Tokens count up from a random number, so that the gateway does not mistake the commands of other
// replicas or of earlier runs for its own.

const (
	// maxRequests is how many requests can wait for their results at the same time.
	maxRequests = 1 << 12
	// answerWithin is how long a request waits for its result. It is shorter than ccxt's timeout of
	// 10 s, and longer than the 5 s after which a replica without a leader stops serving.
	answerWithin = 8 * time.Second
	// inboxPause is how long a request waits before it submits its command again to a full queue.
	inboxPause = 500 * time.Microsecond
	// After Exchange.CatchUp has failed, reads avoid it for failedCatchUpShare times the duration
	// of the failed call.
	failedCatchUpShare = 10
)

// request tracks a submitted command until its result is known. The replica's loop stores the
// result, and then sends true on the channel done. It sends false if the outcome is unknown.
type request struct {
	token               uint64
	session, instrument uint16
	// account is the account to which a mass cancel is restricted, or empty.
	account book.ClientID
	done    chan bool
	// entry is the index of the log entry that has produced the result.
	entry uint64

	// answer is the event that carries the request's token.
	answer book.Event
	order  book.WebOrder
	// cancelled holds the ids of the orders that a mass cancel has cancelled.
	cancelled []uint64
}

// requests holds the requests that wait for their results. The array waiting is indexed by the
// token modulo maxRequests. Its elements are atomic, so that the replica's loop needs no lock.
type requests struct {
	token   atomic.Uint64
	waiting [maxRequests]atomic.Pointer[request]

	// Only the replica's loop uses the remaining fields. The slice massCancels holds the mass
	// cancels in progress. The map queued holds, by token, the orders that wait for a busy
	// instrument. The slice applied holds, in log order, the requests whose results wait for
	// Release.
	massCancels []*request
	queued      map[uint64]*request
	applied     []*request
}

// execute submits a command, and waits until the command has been applied and its result may be
// sent to the client. It returns errUnknown if the command was submitted but no result arrives.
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
	timeout := time.NewTimer(answerWithin)
	defer timeout.Stop()
	for {
		// The request is already registered, so Refuse wakes it if the replica stops serving after
		// this check.
		if !g.on.Serving() {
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

// add assigns a token to a request, and stores the request in a free slot. It returns that slot, or
// nil if all slots are in use.
func (all *requests) add(r *request) *atomic.Pointer[request] {
	for range maxRequests {
		r.token = all.token.Add(1)
		if place := &all.waiting[r.token%maxRequests]; place.CompareAndSwap(nil, r) {
			return place
		}
	}
	return nil
}

// Applied records the results of waiting requests. The replica's loop calls it with each command
// and its events, right after the market has applied the command.
func (g *Gateway) Applied(m *book.Market, c *book.Command, events []book.Event) {
	if c.Protocol == book.Web || len(g.requests.massCancels)+len(g.requests.queued) > 0 {
		g.applied(m, c, events)
	}
}

func (g *Gateway) applied(m *book.Market, c *book.Command, events []book.Event) {
	all := &g.requests
	switch r := all.waiting[c.InSeq%maxRequests].Load(); {
	case c.Protocol != book.Web || r == nil || r.token != c.InSeq:
	case c.Kind == book.MassCancel && !slices.ContainsFunc(events, r.dropped):
		all.massCancels = append(all.massCancels, r)
	case r.answer.Kind != 0:
		// The command's events come in several parts, and an earlier part had the answer.
	default:
		r.noteAnswer(m, events)
		if r.answer.Kind == 0 && c.Session != 0 && int(c.Session) <= m.NumSessions() && m.Session(c.Session).Waiting > 0 {
			all.awaitTurn(r)
		} else {
			g.await(r)
		}
	}
	for i := 0; i < len(events) && len(all.queued) > 0; i++ {
		if r := all.queued[events[i].InSeq]; r != nil && r.session == events[i].Session {
			delete(all.queued, r.token)
			r.noteAnswer(m, events[i:])
			g.await(r)
		}
	}
	all.massCancels = slices.DeleteFunc(all.massCancels, func(r *request) bool {
		r.noteCancels(m, events)
		if r.answer.Kind != 0 {
			g.await(r)
		}
		return r.answer.Kind != 0
	})
}

func (all *requests) awaitTurn(r *request) {
	if all.queued == nil {
		all.queued = map[uint64]*request{}
	}
	all.queued[r.token] = r
}

func (g *Gateway) await(r *request) {
	r.entry = g.on.Entry()
	g.requests.applied = append(g.requests.applied, r)
}

// dropped reports whether an event says that the book has discarded the request's command.
func (r *request) dropped(e book.Event) bool {
	return e.Kind == book.CommandDropped && e.InSeq == r.token
}

// noteAnswer stores the event that answers the request, and a copy of the order's current state.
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

// endedOrder reconstructs an order from the event that answers a repeated request. It is used when
// the order is no longer in memory. The order's times are then unknown, and appear as 1 January
// 1970.
func endedOrder(e *book.Event, in book.Instrument) book.WebOrder {
	o := book.WebOrder{ID: e.OrderID, Ended: 1, Price: e.Price * in.Tick, StopPrice: e.StopPrice * in.Tick,
		Qty: e.Qty * in.Lot, Cum: e.Cum * in.Lot, Value: e.Notional * in.Tick * in.Lot, ClientID: e.ClientID,
		Instrument: e.Instrument, Side: e.Side, Type: e.Type, TIF: e.TIF, Conditions: e.Conditions, Reason: e.Ended()}
	if e.Flags&book.Amended != 0 {
		o.Conditions |= book.Repriced
	}
	return o
}

// noteCancels collects the ids of the orders that a mass cancel has cancelled. When the mass cancel
// is complete, noteCancels stores its final event as the answer.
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

// Release wakes the requests whose results come from log entries up to the given index. The
// replica's loop calls it when those results may be sent to clients.
func (g *Gateway) Release(index uint64) {
	all, n := &g.requests, 0
	for ; n < len(all.applied) && all.applied[n].entry <= index; n++ {
		all.applied[n].finish(true)
	}
	all.applied = slices.Delete(all.applied, 0, n)
}

// Refuse wakes all waiting requests without a result. The replica calls it when it stops serving,
// because it may never learn whether their commands were executed.
func (g *Gateway) Refuse() {
	all := &g.requests
	all.massCancels, all.queued, all.applied = nil, nil, nil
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

// barriers makes a read wait until this replica has applied every entry that was committed before
// the read arrived. Only one such wait, called a barrier, is in progress at a time. All reads that
// arrive meanwhile share the next barrier.
//
// A barrier normally calls Exchange.CatchUp. If that fails, the barrier sends a command without
// effect through the log. Like an order, that command waits for a new leader if necessary.
type barriers struct {
	sending sync.Mutex
	// inLogUntil is the time until which barriers go through the log without trying CatchUp, on the
	// clock Exchange.Monotonic. The mutex sending guards it.
	inLogUntil int64
	mu         sync.Mutex
	// next is the barrier that new reads join. It has not started yet. The mutex mu guards it.
	next *barrier
}

type barrier struct {
	passed sync.Once
	bad    *refusal
}

// catchUp waits until this replica is up to date, so that a following read sees every change that
// any replica has acknowledged. It then checks that the client's API key still exists.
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

// read runs f on the replica's loop. No orders are matched meanwhile, so f must return quickly.
func (g *Gateway) read(f func(*book.Market)) *refusal {
	if !g.on.Read(f) {
		return g.notServing()
	}
	return nil
}
