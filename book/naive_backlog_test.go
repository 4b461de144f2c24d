package book

import (
	"fmt"
	"slices"

	"exchange/book/internal/state"
)

// This file has the naive reference market's limit on the matching work of a command, and its
// unfinished matching work (backlogs). It was written from docs/reference/book. The limit counts
// each resting order that is filled, reduced or cancelled in a match, each triggered stop, and each
// order that is taken from a queue. Merely examining an order costs nothing.

type naiveWork struct {
	on                    bool // true from IsolationVersion on
	left                  int
	earned, saved, atOnce int
	first                 bool
	busy                  []uint16
	firm                  int // the participant that sent the current command
	met                   int // counts the resting orders that matching visits; read only after a trial match
	goal                  int64
	wholes                []uint64 // the ids of the all-or-none orders that a trial match has filled
}

type naiveBacklog struct {
	prices []naivePrice // the trade prices that the stops have not been checked against yet
	retry  [2]bool
	owner  int
}

type naivePrice struct {
	price          int64
	moved, trailed bool
	atLimit        bool // the trade is at the limit of an order whose next trades are at better prices
}

// naiveReach is the range of prices at which an order may trade. It is fixed before the order's
// first trade.
type naiveReach struct {
	reference        int64
	corridor, collar band
}

// These values of naiveOrder.held stand for the three queues of orders that wait to be matched:
// interrupted orders, triggered stops and new orders.
const (
	inPaused = forClose + 1 + iota
	inElected
	inArrived
)

func (o *naiveOrder) queued() bool { return o.held >= inPaused }

func (w *naiveWork) affords(fills int) bool { return !w.on || fills <= w.left || w.first }
func (w *naiveWork) spend()                 { w.left, w.first = max(w.left-1, 0), false }

func (n *naive) busy(i uint16) bool { return slices.Contains(n.work.busy, i) }

func (n *naive) enqueue(o *naiveOrder, queue int) {
	n.flow.saw(fmt.Sprintf("queue %d", queue-forClose))
	o.held, o.place = queue, n.place()
	n.orders = append(n.orders, o)
}

func (n *naive) firstIn(i uint16, queue int) *naiveOrder {
	if list := n.in(i, func(o *naiveOrder) bool { return o.held == queue }); len(list) > 0 {
		return list[0]
	}
	return nil
}

func (n *naive) pause(o *naiveOrder, minimum int64, reach *naiveReach) Reason {
	if len(n.orders) >= n.maxOrders {
		return BookFull
	}
	o.minimum, o.reach, o.waits = minimum, reach, false
	n.enqueue(o, inPaused)
	return paused
}

// followUp starts the matching work that the current command has caused, such as triggered stops.
// An instrument whose work cannot be finished now becomes busy, and later Ticks continue that work.
func (n *naive) followUp() {
	n.runElected()
	n.trip()
	for i := uint16(1); n.work.on && int(i) < len(n.listings); i++ {
		b := &n.listings[i].backlog
		switch {
		case n.busy(i):
		case n.firstIn(i, inPaused) != nil, (len(b.prices) > 0 || b.retry != [2]bool{}) && !n.workOff(i):
			n.work.busy, b.owner = append(n.work.busy, i), n.work.firm
		}
	}
}

// matchingOn does one Tick's batch of work for the first instrument with unfinished matching.
func (n *naive) matchingOn() {
	w := &n.work
	if len(w.busy) == 0 {
		return
	}
	i, left := w.busy[0], w.left
	w.left, w.first = w.saved, true
	done := n.workOff(i)
	w.busy, w.left, w.first = w.busy[1:], max(left, w.left), false
	same := func(k uint16) int { return int(state.Flag(n.listings[k].backlog.owner == n.listings[i].backlog.owner)) }
	slices.SortStableFunc(w.busy, func(a, b uint16) int { return same(a) - same(b) })
	if !done {
		w.busy = append(w.busy, i)
	} else {
		n.changeDeferred(i)
	}
}

func (n *naive) changeDeferred(i uint16) {
	l := &n.listings[i]
	if change := l.deferred; l.work == "" && change.due {
		n.flow.saw("a change of phase was deferred")
		l.deferred = phaseChange{}
		n.changePhase(i, change.to, change.byOperator)
	}
}

func (n *naive) workOff(i uint16) (done bool) {
	l, w := &n.listings[i], &n.work
	for b := &l.backlog; !l.frozen(); {
		n.trip()
		next := n.firstIn(i, inPaused)
		switch side := slices.Index(b.retry[:], true); {
		case len(b.prices) > 0:
			if !n.followPrice(i, b) {
				return false
			}
			continue
		case next == nil && side >= 0:
			if why := n.retryFirst(i, Side(side)); why == paused {
				return false
			} else if why != NoReason {
				b.retry[side] = false
			}
			continue
		}
		for queue := inElected; next == nil && queue <= inArrived; queue++ {
			next = n.firstIn(i, queue)
		}
		if next == nil {
			return true
		} else if !w.affords(1) {
			return false
		}
		if !n.void(next) && !n.collects(next) {
			n.clearWay(next, next.open())
		}
		n.takeTurn(next)
		w.spend()
		if n.firstIn(i, inPaused) != nil {
			return false
		}
	}
	return false
}

func (n *naive) followPrice(i uint16, b *naiveBacklog) bool {
	p := &b.prices[0]
	if p.moved && !p.trailed {
		n.trail(i, p.price)
		p.trailed = true
	}
	for _, o := range n.in(i, func(o *naiveOrder) bool { return o.waits && o.held == 0 && o.sign()*(p.price-o.StopPrice) >= 0 }) {
		if !n.work.affords(1) {
			n.flow.saw("stops are elected in pieces")
			return false
		}
		n.flow.saw(fmt.Sprintf("reached: %s %v, in a chain: %v", o.name(), o.Side, n.chained))
		n.work.spend()
		n.remove(o)
		n.enqueue(o, inElected)
	}
	if last := len(b.prices) - 1; p.moved && !p.atLimit && last > 0 { // move the trailing stops by all remaining prices at once
		for _, q := range b.prices[1:] {
			if q.moved {
				n.trail(i, q.price)
			}
		}
		b.prices = []naivePrice{{}, {price: b.prices[last].price}}
	}
	b.prices = b.prices[1:]
	return true
}

func (n *naive) retryFirst(i uint16, side Side) Reason {
	_, wholes := n.opposite(&naiveOrder{Command: Command{Instrument: i, Side: 1 - side, Type: MarketOrder}})
	for _, o := range wholes {
		if !n.continuous(i) {
			break
		} else if n.void(o) {
			continue
		}
		n.clearWay(o, o.open())
		if why := n.fillable(o, o.open(), NotFillable); why == paused {
			return why
		} else if why == NoReason {
			n.flow.saw("all-or-none tried again with success")
			reach := n.reachOf(o)
			if n.fromVersion19 && reach.has(o.Price) {
				n.tradeWithNewer(o)
			}
			if o.open() > 0 {
				n.remove(o)
				n.trade(o, reach, o.open())
				o.ends(NoReason)
			}
			return why
		}
	}
	return NotFillable
}

// tradeWithNewer lets the newer ones of the all-or-none orders that would fill o trade at its
// price.
func (n *naive) tradeWithNewer(o *naiveOrder) {
	_, wholes := n.opposite(o)
	_, work := n.triedFor(o, o.open())
	for _, w := range wholes {
		if !slices.Contains(work.wholes, w.id) || w.ref < o.ref || w.Price == o.Price ||
			w.SelfTrade != SelfTradeAllowed && n.sameOwner(w, o) ||
			n.valueFault(w, w.open(), w.open()*o.Price, false) != NoReason {
			continue
		}
		n.flow.saw("all-or-none trades at the older price")
		n.work.spend()
		n.remove(w)
		n.fill(w, o, w.open())
		w.ends(NoReason)
		prices := n.listings[o.Instrument].backlog.prices
		prices[len(prices)-1].atLimit = true
	}
}

// fillable returns the reason why the given lots of an order cannot trade at once, or NoReason if
// they can. The argument lacking is the reason to return if the book has too few lots. fillable
// returns the special reason paused if the lots can trade, but not within this command's work
// budget.
func (n *naive) fillable(o *naiveOrder, lots int64, lacking Reason) Reason {
	filled, work := n.triedFor(o, lots)
	met := work.met
	switch {
	case n.work.on && met > n.work.atOnce:
		return TooManyFills
	case filled.cum-o.cum < lots:
		return lacking
	case o.Type == Budget && !n.affords(o):
		return BudgetNotMet
	case n.work.on && n.firmOf(o).funded && o.Side == Buy && o.Price == 0 &&
		(filled.notional-o.notional-(filled.cum-o.cum-lots)*filled.lastPrice)*naiveTick > n.availableTo(n.firmOf(o), 0, nil):
		return InsufficientFunds
	case n.valueFault(o, filled.cum-o.cum, filled.notional-o.notional, false) != NoReason:
		return n.valueFault(o, filled.cum-o.cum, filled.notional-o.notional, false)
	case !n.work.affords(met):
		n.flow.saw("an order waits for a piece of its own")
		return paused
	}
	return NoReason
}

func (n *naive) takeTurn(o *naiveOrder) {
	queue, minimum, reach, i := o.held, o.minimum, o.reach, o.Instrument
	n.remove(o)
	o.held, o.minimum, o.reach = 0, 0, nil
	if o.isQuote() && queue == inArrived && o.ref != n.lastRef {
		n.lastRef++
		o.ref = n.lastRef
	}
	why := n.ending(o)
	if why == NoReason && !o.waits {
		why = n.turnFault(o, queue, minimum)
	}
	switch {
	case why != NoReason:
		n.flow.saw("ends at its turn: " + why.String())
		n.settleOrder(o, why)
	case o.waits && n.continuous(i) && (queue == inElected || n.reached(o)),
		queue == inElected && n.live(i) && n.listings[i].phase.IsCall() && !o.whole() && o.TIF != ImmediateOrCancel &&
			o.TIF != FillOrKill && !(o.Side == Buy && o.Price == 0 && n.firmOf(o).funded):
		n.chained = true
		n.trigger(o)
	case o.waits:
		n.flow.saw("a stop waits again")
		n.wait(o)
	case n.collects(o):
		n.collect(o)
	case !n.continuous(i):
		n.restAndShow(o)
	case reach != nil:
		n.flow.saw("an order goes on")
		n.settleOrder(o, n.trade(o, reach, 0))
	default:
		n.arrive(o, min(minimum, o.open()))
	}
}

func (n *naive) turnFault(o *naiveOrder, queue int, minimum int64) Reason {
	phase := n.listings[o.Instrument].phase
	immediate := o.TIF == ImmediateOrCancel || o.TIF == FillOrKill || minimum != 0
	book, _ := n.opposite(o)
	unstopped := *o
	unstopped.StopPrice = 0
	f, value := n.firmOf(o), n.valueOf(&unstopped, o.open(), n.likelyPrice(o))
	switch {
	case o.TIF == OnClose:
		return NoReason
	case phase == PhaseClosed && (immediate || o.postOnly() || o.Price == 0):
		return InstrumentClosed
	case phase.IsCall() && (immediate || o.postOnly()),
		phase.IsCall() && o.Price == 0 && (queue == inPaused || o.isStop() || o.Side == Buy && n.firmOf(o).funded):
		return CallBegan
	case phase != PhaseContinuous:
		return NoReason
	case n.live(o.Instrument) && o.postOnly() && len(book) > 0:
		return WouldTrade
	case n.live(o.Instrument) && queue == inArrived && f.MaxDayValue != 0 && plus(n.usedBy(o, nil).traded, value) > f.MaxDayValue:
		n.breached = f.MaxDayValue
		return AboveMaxDayValue
	case n.live(o.Instrument), !immediate && o.Price != 0 && (len(book) == 0 || o.whole()):
		return NoReason
	case n.closed:
		return MarketClosed
	}
	return InstrumentHalted
}

// shown lists the displayed orders that a market order of the given side could trade with.
func (n *naive) shown(i uint16, side Side) []*naiveOrder {
	book, _ := n.opposite(&naiveOrder{Command: Command{Instrument: i, Side: side, Type: MarketOrder}})
	return slices.DeleteFunc(book, (*naiveOrder).secret)
}

// bestKnown returns the best price of a side. From IsolationVersion on, it ignores hidden orders.
func (n *naive) bestKnown(i uint16, side Side) int64 {
	if !n.work.on {
		return n.best(i, side)
	} else if book := n.shown(i, 1-side); len(book) > 0 {
		return book[0].Price
	}
	return 0
}

// shownCost returns what a market buy would pay if it traded only with the displayed orders, within
// the price band and the collar.
func (n *naive) shownCost(o *naiveOrder) (sum int64) {
	need := o.open()
	for _, r := range n.shown(o.Instrument, o.Side) {
		if !n.corridor(o.Instrument).has(r.Price) || !n.collar(o).has(r.Price) {
			break
		}
		qty := min(need, r.slice())
		need, sum = need-qty, sum+qty*r.Price
	}
	return sum
}

// rateFault counts a request against its participant's order rate. If the rate is used up, it
// returns the reject reason instead.
func (n *naive) rateFault(o *naiveOrder) Reason {
	f, now := n.firmOf(o), n.time/second
	if f.MaxOrdersPerSecond == 0 {
		return NoReason
	}
	f.passed = slices.DeleteFunc(f.passed, func(s int64) bool { return s != now })
	if int64(len(f.passed)) >= f.MaxOrdersPerSecond {
		n.breached = f.MaxOrdersPerSecond
		return AboveMaxOrderRate
	}
	f.passed = append(f.passed, now)
	return NoReason
}
