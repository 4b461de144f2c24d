package connect

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/ouch"
)

var (
	seeds   = flag.Uint64("seeds", 300, "how many seeds TestTheContractHolds plays")
	oneSeed = flag.Uint64("seed", 0, "play only this seed, and print its steps")
)

// TestTheContractHolds lets a program trade while both sides fail. It then compares what the
// program has learned with the book's own orders and trades.
func TestTheContractHolds(t *testing.T) {
	first, last := uint64(1), *seeds
	if *oneSeed != 0 {
		first, last = *oneSeed, *oneSeed
	}
	var requests, fills, doubts, moves int
	for seed := first; seed <= last; seed++ {
		w := newWorld(seed)
		w.play()
		w.judge()
		if w.failure != "" {
			t.Errorf("-seed %d: %s (%+v)", seed, w.failure, *w.plan)
		}
		requests += len(w.requests)
		fills += len(w.fills)
		moves += w.moved
		doubts += len(slices.DeleteFunc(w.requests, func(r *request) bool { return !r.inDoubt }))
	}
	t.Logf("%d requests, %d of them in doubt, %d fills and %d moves", requests, doubts, fills, moves)
	if *oneSeed == 0 && (fills < requests/4 || doubts > requests/20) {
		t.Error("the programs have traded too little, or too many requests are in doubt")
	}
}

const storeSize = 16

// A program saves its state at one of these times.
const (
	beforeWrites = iota // as Options.StateFile does
	inCallbacks
	seldom
)

// plan says which faults a seed has. Most seeds have only a few kinds, so that none hides others.
type plan struct {
	protocol                                                              book.Protocol
	version                                                               *fix.Version
	saves                                                                 int
	heartbeat                                                             uint16
	adopts, resetOnLogon, channels                                        bool
	failovers, freezes, days, resets, restoring, crashes, closes, baskets bool
	// With moves, the connections are at different gateways, and the program follows the cluster's
	// calls to leave a frozen one.
	moves bool
	// A proxy reads all that the exchange writes, and closes in order however the program ends.
	proxy bool
	// cancels tells the acceptors that the session has cancel on disconnect.
	cancels bool
}

type world struct {
	*plan
	*venue
	rng       *rand.Rand
	program   *program // nil while it does not run
	startsAt  int64
	backup    []book.Command
	restores  int
	moved     int
	calm      bool
	failure   string
	requests  []*request
	fills     map[uint64]bool // by match number, of all runs
	enteredIn map[uint64]int  // for each order id, the count of restores before it

	state      []byte
	savedFills map[uint64]bool
}

func newWorld(seed uint64) *world {
	rng := rand.New(rand.NewPCG(seed, 1))
	often := func(n int) bool { return rng.IntN(n) == 0 }
	p := &plan{protocol: []book.Protocol{book.FIX, book.OUCH}[seed%2], saves: rng.IntN(3),
		heartbeat: []uint16{1, 30}[rng.IntN(2)], adopts: !often(4), failovers: often(2), freezes: often(2),
		days: often(3), resets: often(2), restoring: often(4), crashes: often(2), closes: often(3), baskets: often(3)}
	p.resetOnLogon = p.protocol == book.FIX && often(5)
	p.channels = p.protocol == book.OUCH && often(2)
	p.moves = often(2)
	p.proxy = often(2)
	w := &world{plan: p, venue: newVenue(p), rng: rng, fills: map[uint64]bool{}, enteredIn: map[uint64]int{}}
	w.backup = w.log
	return w
}

func (w *world) say(format string, args ...any) {
	if *oneSeed != 0 {
		fmt.Println(time.Unix(0, w.now).UTC().Format("04:05.000"), fmt.Sprintf(format, args...))
	}
}

func (w *world) fault(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf(format, args...)
		w.say("FAULT: %s", w.failure)
	}
}

// some returns how much of a queue moves in one step.
func (w *world) some(n int) int {
	if w.calm || w.rng.IntN(2) == 0 {
		return n
	}
	return w.rng.IntN(n + 1)
}

// happens draws an event that the plan may have, once in so many steps.
func (w *world) happens(planned bool, steps int, name string) bool {
	drawn := planned && w.rng.IntN(steps) == 0
	if drawn {
		w.say("== %s", name)
	}
	return drawn
}

// pass lets time pass, and the replicas work.
func (w *world) pass() {
	w.now += int64(1+w.rng.IntN(100)) * int64(time.Millisecond)
	for _, wire := range w.wires {
		wire.serve(w.some)
	}
}

func (w *world) play() {
	for step := range 800 {
		w.calm = step >= 500
		w.pass()
		if !w.calm {
			w.disturbVenue()
		}
		if w.program == nil && w.now >= w.startsAt {
			w.say("== the program starts")
			w.start()
		}
		if w.program != nil {
			w.runProgram()
		}
	}
}

func (w *world) disturbVenue() {
	connected := len(w.wires) > 0
	switch {
	case w.happens(true, 10, "the other firm sells"):
		w.sell(1 + w.rng.Int64N(8))
	case w.happens(w.failovers && connected, 50, "the replica dies"):
		w.wires[len(w.wires)-1].fail()
	case w.happens(w.freezes && connected, 100, "the replica freezes"):
		w.wires[len(w.wires)-1].frozenUntil = w.now + w.rng.Int64N(int64(4*time.Second))
	case w.happens(w.moves && connected, 25, "the replica freezes, and the cluster notices"):
		wire := w.wires[len(w.wires)-1]
		wire.frozenUntil = w.now + w.rng.Int64N(int64(time.Second)>>w.rng.IntN(5))
		wire.calledAt = w.now + w.rng.Int64N(int64(200*time.Millisecond)) // It may have returned by then.
	case w.happens(w.days, 200, "a new day"):
		w.newDay(0)
	case w.happens(w.resets, 150, "a new day with a reset"):
		w.newDay(book.ResetNumbers)
	case w.happens(w.restoring, 60, "a backup"):
		w.backup = w.log
	case w.happens(w.restoring, 250, "a restore"):
		w.noteOrders()
		w.restore(w.backup)
		w.restores++
	}
}

func (w *world) runProgram() {
	p := w.program
	defer func() {
		if r := recover(); r == (crash{}) {
			w.stop()
		} else if r != nil {
			panic(r)
		}
	}()
	count := 0
	switch {
	case w.calm:
		p.crashIn = 0
	case w.happens(w.closes, 150, "Close"):
		p.close()
		w.stop()
		return
	case w.happens(w.crashes, 200, "a crash"):
		panic(crash{})
	case w.happens(w.crashes, 100, "a crash in one of the next callbacks"):
		p.crashIn = 1 + w.rng.IntN(8)
	case w.happens(w.baskets, 100, "a basket"):
		count = 1 + w.rng.IntN(3*storeSize)
	case w.rng.IntN(4) == 0:
		count = 1
	}
	for range count {
		p.give()
	}
	if count > 0 {
		p.worked()
		p.flush()
	}
	p.step()
}

func (w *world) stop() {
	w.say("== the program has ended")
	w.program.leave(false)
	w.program = nil
	w.startsAt = w.now + w.rng.Int64N(int64(3*time.Second))
}

// noteOrders records the history in which each order was entered.
func (w *world) noteOrders() {
	for _, e := range w.events {
		if _, known := w.enteredIn[e.OrderID]; e.Kind == book.Accepted && !known {
			w.enteredIn[e.OrderID] = w.restores
		}
	}
}

func (w *world) requestOf(accepted *book.Event) *request {
	if w.plan.protocol == book.FIX {
		return w.request(accepted.ClientID.Text())
	}
	var r ouch.Report
	r.FromEvent(accepted, ouchDirectory{wire: &wire{venue: w.venue}})
	return w.request(r.ClOrdID.String())
}

func (w *world) judge() {
	if !w.program.protocol.loggedOn() {
		w.fault("the program is not logged on at the end")
	}
	w.noteOrders()
	orders, open := map[*request]uint64{}, map[uint64]bool{}
	for _, e := range w.events {
		switch e.Kind {
		case book.Accepted:
			r := w.requestOf(&e)
			if orders[r] != 0 {
				w.fault("an order is entered twice: %d", r.id)
			}
			if r.answered && w.enteredIn[e.OrderID] > r.answeredIn {
				w.fault("an answered order is entered again after a restore: %d", r.id)
			}
			orders[r], open[e.OrderID] = e.OrderID, true
		case book.Filled:
			open[e.OrderID] = e.Leaves > 0
			if !w.fills[e.Match] {
				w.fault("a fill is lost: match %d", e.Match)
			}
		case book.Cancelled:
			open[e.OrderID] = false
		}
	}
	for _, r := range w.requests {
		switch {
		case r.inDoubt && !w.resets && !w.days && !w.restoring && !w.crashes && !w.closes:
			w.fault("a request is in doubt without a cause: %d", r.id)
		case r.rejected && orders[r] != 0:
			w.fault("an order is called rejected, but was entered: %d", r.id)
		case !r.taken, r.inDoubt:
		case r.cancels == nil && !r.answered && !r.rejected:
			w.fault("an order has no answer: %d", r.id)
		case r.cancels != nil && open[orders[r.cancels]] && w.restores == 0:
			w.fault("a cancel is lost: %d", r.id)
		}
	}
}
