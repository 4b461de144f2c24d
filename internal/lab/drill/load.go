package drill

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/wait"
)

// load is one client that keeps a window of requests under way, over changes of leader, and records
// the reports that it receives.
type load struct {
	name     string
	protocol protocol
	symbols  []string
	window   int
	rate     int    // requests per second at most; 0: as fast as the answers come
	home     string // the address that it tries first
	// addresses are those that its session tries, in this order. They change only while it is out.
	addresses []string
	logOut    func() // ends the session that start began, and waits for that
	logOn     func() // begins it again
	// The field refusal is the first one that a FIX client has met.
	refusal atomic.Pointer[refusal]
	silence

	// The session's lock guards the rest.
	rng          *rand.Rand
	stopping     bool
	sent         int
	allowance    allowance
	lastAnswered int64 // when the new order that was answered last was sent
	blotter      *client.Blotter
	entered      series[book.ClientID]
	called       map[book.ClientID]call // new orders that are not answered
	taken        series[taken]
	fills        series[fill]
	misnumbers   *findings // what was wrong with the session's sequence numbers
}

// protocol is the part of a load that differs between FIX and OUCH. Times are ns since the epoch.
type protocol interface {
	// Run, Up and Locked are those of a client.Session.
	Run(ctx context.Context)
	Up() bool
	Locked(f func(now int64))
	// judgeSession adds the protocol's own checks to the report.
	judgeSession(r *Report, fault func(format string, args ...any))
	// askKnown logs on anew at the leader, and returns a test of whether the exchange knows an
	// acknowledgement. The session must have ended.
	askKnown(file cluster.File, leader int) (func(taken) bool, error)

	// The other methods are called under the session's lock.

	// enter sends a new order. kind is a random number below requestKinds.
	enter(now int64, o asked, kind int) book.ClientID
	// change sends a request about an open order, if kind or the number of open orders calls for
	// one, and tells whether it did.
	change(now int64, kind int) bool
	// cancelAll cancels each open order by itself, which finds those that the exchange has lost.
	cancelAll(now int64)
	open() []book.ClientID
	unanswered() int
	// complete tells whether the client is logged on, and misses no message that it knows of.
	complete() bool
}

const (
	loadMid     = 50_0000 // 1/10,000
	loadTick    = 100
	loadOpenMax = 200
	// requestKinds divides the requests into equal shares. The last one is immediate-or-cancel.
	requestKinds = 20
	// pace is how often a client whose rate is bounded looks whether it may send.
	pace = 2 * time.Millisecond
)

// taken is the acknowledgement of a new order: its sequence number, and when it came, monotonic ns.
type taken struct {
	number uint64
	at     int64
	id     book.ClientID
}

func newLoad(name string, addresses, symbols []string, window, rate int, rng *rand.Rand) *load {
	return &load{
		name: name, home: addresses[0], addresses: addresses, symbols: symbols, window: window, rate: rate, rng: rng,
		blotter: client.NewBlotter(), called: map[book.ClientID]call{}, misnumbers: new(findings),
	}
}

// start keeps the window full until the context ends.
func (l *load) start(ctx context.Context, work *sync.WaitGroup) {
	l.logOn = func() { l.run(ctx, work) }
	l.logOn()
}

// run is start, until logOut is called.
func (l *load) run(ctx context.Context, work *sync.WaitGroup) {
	ctx, cancel := context.WithCancel(ctx)
	var session sync.WaitGroup
	l.logOut = func() {
		l.leave()
		cancel()
		session.Wait()
		l.left()
	}
	l.protocol.Locked(l.fill)
	session.Go(func() { l.protocol.Run(ctx) })
	session.Go(func() {
		for tick := time.Tick(pace); l.rate > 0 && ctx.Err() == nil; <-tick {
			l.protocol.Locked(l.fill)
		}
	})
	work.Go(session.Wait)
}

func (l *load) loggedOn(address string) { l.connected(address, cluster.Monotonic()) }

func (l *load) atHome() bool {
	address, _ := l.connection()
	return address == l.home
}

// reconnect logs out when all requests are answered, and on again, at home if that is possible.
func (l *load) reconnect(ctx context.Context) error {
	l.send(false)
	defer l.send(true)
	if err := l.settle(ctx); err != nil {
		return err
	}
	l.logOut()
	at := slices.Index(l.addresses, l.home)
	l.addresses[0], l.addresses[at] = l.home, l.addresses[0]
	l.logOn()
	wait.Until(ctx, l.protocol.Up)
	return ctx.Err()
}

// fill sends requests until the window is full.
func (l *load) fill(now int64) {
	for !l.stopping && l.protocol.unanswered() < l.window && l.withinRate() {
		l.sent++
		kind := l.rng.IntN(requestKinds)
		if l.protocol.change(now, kind) {
			continue
		}
		c := call{cluster.Monotonic(), asked{
			symbol: l.symbols[l.rng.IntN(len(l.symbols))], side: book.Side(l.rng.IntN(2)),
			qty: int64(1 + l.rng.IntN(100)), price: l.price(), immediate: kind == requestKinds-1,
		}}
		id := l.protocol.enter(now, c.order, kind)
		l.entered.add(id)
		l.called[id] = c
	}
}

func (l *load) price() int64 { return loadMid + int64(l.rng.IntN(11)-5)*loadTick }

func (l *load) withinRate() bool {
	return l.rate == 0 || float64(l.sent) <= l.allowance.at(cluster.Monotonic(), l.rate)
}

// answered returns the operation that an answer completes; false: the id is not of a new order.
func (l *load) answered(id book.ClientID) (operation, bool) {
	c, ok := l.called[id]
	delete(l.called, id)
	now := cluster.Monotonic()
	if ok {
		l.gotAnswer(answer{c.at, now})
		l.lastAnswered = c.at
	}
	return operation{called: c.at, returned: now, order: c.order}, ok
}

func (l *load) counts() (acknowledged, rejected int) {
	l.protocol.Locked(func(int64) { acknowledged, rejected = l.blotter.Acknowledged, l.blotter.Rejected })
	return acknowledged, rejected
}

// flowing tells whether the client is logged on and has had answers.
func (l *load) flowing() bool {
	acknowledged, _ := l.counts()
	return acknowledged > 0 && l.protocol.Up()
}

// onlyRejectedFor returns the reasons of the client's rejects, or nil if it has had an order
// acknowledged.
func (l *load) onlyRejectedFor() (reasons []string) {
	l.protocol.Locked(func(int64) {
		if l.blotter.Acknowledged == 0 {
			reasons = slices.Sorted(maps.Keys(l.blotter.RejectedFor))
		}
	})
	return reasons
}

// send begins or stops sending requests.
func (l *load) send(on bool) {
	l.protocol.Locked(func(now int64) {
		l.stopping = !on
		l.fill(now)
	})
}

// settle waits until every request is answered and no message is missing.
func (l *load) settle(ctx context.Context) error {
	waiting := 0
	if !wait.Until(ctx, func() (settled bool) {
		l.protocol.Locked(func(int64) {
			waiting = l.protocol.unanswered()
			settled = l.protocol.complete() && waiting == 0
		})
		return settled
	}) {
		return fmt.Errorf("client %s: %d requests were not answered", l.name, waiting)
	}
	return nil
}

// lost lists the orders whose acknowledgement the exchange does not know any more. The session must
// have ended.
func (l *load) lost(file cluster.File, leader int) ([]taken, error) {
	known, err := l.protocol.askKnown(file, leader)
	return slices.DeleteFunc(l.taken.all(), known), err
}

// judge compares the reports that the client received with what must be. All is cancelled by now.
func (l *load) judge(r *Report, add func(string, ...any)) {
	fault := func(format string, args ...any) { add("%s: %s", l.name, fmt.Sprintf(format, args...)) }
	l.protocol.judgeSession(r, fault)
	l.protocol.Locked(func(int64) {
		b := l.blotter
		r.Acknowledged, r.Rejected = r.Acknowledged+b.Acknowledged, r.Rejected+b.Rejected
		r.Trades, r.Volume, r.fills = r.Trades+b.Trades, r.Volume+b.Volume, append(r.fills, l.fills.all()...)
		for why, n := range b.RejectedFor {
			r.RejectedFor[why] += n
		}
		unanswered := 0
		for _, id := range l.entered.all() {
			if b.Answers[id] != 0 {
				continue
			}
			unanswered++
			if unanswered <= ordersNamed { // The report needs room for worse faults, such as a lost order.
				fault("order %s was never answered", client.Text(id))
			}
		}
		r.Unanswered += unanswered
		for id, times := range b.Answers {
			if times > 1 {
				r.Doubled++
				fault("order %s was answered %d times", client.Text(id), times)
			}
		}
		for _, id := range l.protocol.open() {
			r.Lost++
			fault("order %s was acknowledged and cannot be cancelled: the exchange does not know it", client.Text(id))
		}
		r.Doubled, r.NumberFaults = r.Doubled+b.FaultCount, r.NumberFaults+l.misnumbers.count
		for _, f := range slices.Concat(b.Faults, l.misnumbers.faults) {
			fault("%s", f)
		}
	})
}
