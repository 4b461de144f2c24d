package book

import (
	"math"
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
)

// An order may cause more work than its command's budget covers (match_budget.go). Its instrument is then
// busy, and Ticks go on with the backlog while other instruments trade. The backlog is done in this
// order, so the trades are those that one command would have made:
//
//  1. The prices of the last trades move the trailing stops, and elect the stops that they reach.
//  2. The order whose matching has paused goes on.
//  3. The all-or-none orders are tried.
//  4. The elected stops come in, one after the other.
//  5. The requests that have come meanwhile get their turns (match_turn.go).
//
// The orders of 2 and 4 lie in queues. They are open orders: they hold funds, count against limits,
// expire, and can be cancelled. A cancel, a halt and the beginning of a call never wait for the
// backlog, so an order finds the book and the phase as they are at its turn. The end of a call does
// wait, and the instrument takes no order meanwhile.
//
// The third queue, Arrived, has the orders that have given way (match_shares.go), and those that a
// sweep is about to end. Before TurnsBehaviour it has the orders of 5, which were accepted at once.

// paused is returned in place of a Reason: the order goes on in a later piece.
const paused Reason = math.MaxUint8

// moveSteps is what one trailing stop takes when a price may move it.
const moveSteps = 16

// matching is the market's part of all backlogs.
type matching struct {
	// busy are the instruments with a backlog. The first one gets the next piece.
	busy []uint16
	// due is the instrument that the command has given work; 0: none.
	due uint16
	// arrivals is by the id of a queued order. It leaves out those that are 0.
	arrivals map[uint64]arrival
	costly   []costlyFirm // the oldest first

	// retrying: an all-or-none order is tried because of another order, so its owner is not
	// charged.
	retrying bool

	// Memory that is used again.
	voids    []uint32
	moving   []uint32
	reserves []reserve
	tried    []int
	behind   []uint16
}

// arrival is what a queued order needs for its turn.
type arrival struct {
	// stop is the price at which an untriggered stop holds its cover.
	stop        int64
	minimum     uint32
	untriggered bool
}

// backlog is what an instrument has left to do, besides its queues.
type backlog struct {
	busy bool
	// owner is the participant whose command has made the instrument busy; 0: none.
	owner uint16
	retry [2]bool // by side
	// traded has so many prices for step 1. An order's prices only rise or only fall, so the first
	// one, the first one that differs from the last price, and the last one do all that the others
	// would do.
	prices uint8
	traded [3]tradedPrice
	// begun: the paused order is past its dry run, and keeps this reach.
	begun bool
	reach reach

	// line has the requests that wait for their turn.
	line line
	// rounds are those of the last order that has met other firms' icebergs.
	rounds rounds
	// charges are by rising participant. The requests up to the index wayUntil come before the
	// queue Arrived; 0: no order has given way.
	charges  []charge
	wayUntil uint64
}

// tradedPrice is in the instrument's units. trails: it is still to move the trailing stops.
type tradedPrice struct {
	price  int64
	trails bool
}

// busy reports whether an instrument has a backlog from an earlier command.
func (m *Market) busy(instrument uint16) bool {
	return len(m.matching.busy) != 0 && m.venue.of[instrument].backlog.busy
}

// backlogOf returns an instrument's backlog, to add work to it.
func (m *Market) backlogOf(instrument uint16) *backlog {
	b := &m.venue.of[instrument].backlog
	if !b.busy {
		m.matching.due = instrument
	}
	return b
}

func (t *matching) arrivalOf(o *order) arrival { return t.arrivals[o.ID] }

// heldAt returns the price at which an order without a limit counts in its ladder.
func (t *matching) heldAt(orders *openOrders, o *order) int64 {
	if orders.queued(o) {
		return t.arrivalOf(o).stop
	}
	return orders.Level(o.Level).Price
}

// enqueue puts an order that is in no ladder at the end of a queue.
func (m *Market) enqueue(slot uint32, queue uint8, minimum uint32, untriggered bool) {
	a := arrival{minimum: minimum, untriggered: untriggered}
	if untriggered {
		a.stop = m.orders.Terms(slot).Stop
		m.countQueuedStop(m.order(slot), 1)
	}
	m.matching.keep(m.order(slot).ID, a)
	m.place(slot, queue, 0)
}

// countQueuedStop lets an untriggered trailing stop keep its place among the instrument's while it
// is queued (more 1), or gives that up (more -1).
func (m *Market) countQueuedStop(o *order, more int) {
	if trailing.has(o.typ()) {
		m.trails[o.Instrument].count(m.sessions.All[o.Session].Participant, more)
	}
}

// forgetArrival is called for an order that leaves its ladder.
func (m *Market) forgetArrival(o *order) {
	if m.matching.arrivalOf(o).untriggered {
		m.countQueuedStop(o, -1)
	}
	delete(m.matching.arrivals, o.ID)
}

func (t *matching) keep(id uint64, a arrival) {
	if a == (arrival{}) {
		return
	}
	if t.arrivals == nil {
		t.arrivals = map[uint64]arrival{}
	}
	t.arrivals[id] = a
}

// pause keeps an incoming order for a later piece, and returns paused. r is its reach; nil: it has
// not begun to match. Only an order that came in without a slot of the book can find no room.
func (m *Market) pause(slot, minimum uint32, r *reach) Reason {
	if m.Resting() >= m.most {
		return BookFull
	}
	b := m.backlogOf(m.order(slot).Instrument)
	b.begun, b.reach = r != nil, (reach{})
	if b.begun {
		b.reach = *r
	}
	m.enqueue(slot, levels.Paused, minimum, false)
	return paused
}

// notePrice notes a trade's price for step 1. moved: it differs from the last price.
func (m *Market) notePrice(instrument uint16, price int64, moved bool) {
	if l := m.orders.Of(instrument); l[levels.Stopped].Best|l[levels.Stopped+1].Best == 0 {
		return
	}
	switch b := m.backlogOf(instrument); {
	case b.prices > 0 && !moved:
	case b.prices > 1 && b.traded[b.prices-2].trails:
		b.traded[b.prices-1].price = price
	default:
		b.traded[b.prices] = tradedPrice{price, moved}
		b.prices++
	}
}

// followUp does what follows from the command's order, as far as the budget goes.
func (m *Market) followUp() {
	if m.electedFirst != 0 {
		m.runElected()
	}
	if m.matching.due != 0 {
		m.beginBacklog()
	}
}

func (m *Market) beginBacklog() {
	number := m.matching.due
	b := &m.venue.of[number].backlog
	m.matching.due, b.busy = 0, true
	if m.orders.Of(number)[levels.Paused].Best != 0 || !m.workOff(number) {
		if s := m.sessionOf(); s != nil {
			b.owner = s.Participant
		}
		m.matching.busy = append(m.matching.busy, number)
	}
}

// matchingOn does a piece for the instrument whose turn it is. All instruments of the same owner
// then go to the back, so a firm gets no more turns by keeping many of them busy. What the piece
// leaves of its steps is saved. Unless mayTrade, the instruments in continuous trading get no
// piece.
func (m *Market) matchingOn(mayTrade bool) {
	t, at := &m.matching, m.nextBusy(mayTrade)
	if at < 0 {
		return
	}
	number, saved := m.ref.Current(t.busy[at]), m.work.left
	m.work.left, m.work.first = m.work.saved, true
	v, others, behind := m.venue.of[number], t.busy[:0], t.behind[:0]
	for i, n := range t.busy {
		switch {
		case i == at:
		case m.venue.of[n].backlog.owner == v.backlog.owner:
			behind = append(behind, n)
		default:
			others = append(others, n)
		}
	}
	t.busy, t.behind = append(others, behind...), behind
	done := m.workOff(number)
	m.work.left, m.work.first = max(saved, m.work.left), false
	if !done {
		t.busy = append(t.busy, number)
	} else if v.step == noStep {
		m.changeDeferred(number)
	}
}

// nextBusy returns where in matching.busy the instrument is that gets the next piece; -1: none
// does.
func (m *Market) nextBusy(mayTrade bool) int {
	return slices.IndexFunc(m.matching.busy, func(n uint16) bool { return mayTrade || !m.trades(m.ref.Current(n)) })
}

// endBacklog is called when a backlog was finished outside its piece.
func (m *Market) endBacklog(number uint16) {
	v := m.venue.of[number]
	m.matching.busy = slices.DeleteFunc(m.matching.busy, func(n uint16) bool { return m.venue.of[n] == v })
	if v.step == noStep {
		m.changeDeferred(number)
	}
}

// workOff does an instrument's backlog as far as the budget goes, and reports whether it is done.
func (m *Market) workOff(number uint16) (done bool) {
	v, ladders := m.venue.of[number], m.orders.Of(number)
	for b, goesOn := &v.backlog, true; goesOn && !v.frozen(); {
		switch {
		case b.prices > 0:
			goesOn = m.followPrice(number, b)
		case ladders[levels.Paused].Best != 0:
			goesOn = m.nextTurn(number, levels.Paused)
		case b.retry[Buy]:
			goesOn = m.retrySide(number, Buy)
		case b.retry[Sell]:
			goesOn = m.retrySide(number, Sell)
		case ladders[levels.Elected].Best != 0:
			goesOn = m.nextTurn(number, levels.Elected)
		case m.nextRequest(number) != nil:
			goesOn = m.serve(number, b.line.first)
		case ladders[levels.Arrived].Best != 0:
			goesOn = m.nextTurn(number, levels.Arrived)
		default:
			*b = backlog{}
			return true
		}
	}
	return false
}

// followPrice does the next part of step 1, and reports whether the budget covered it.
func (m *Market) followPrice(number uint16, b *backlog) bool {
	p, tick := &b.traded[0], m.ref.Instruments[number].Tick
	if t := &m.trails[number]; p.trails && (t.mayMove(uint8(Buy), p.price/tick) || t.mayMove(uint8(Sell), p.price/tick)) {
		steps := t.all * moveSteps * m.work.look
		if !m.work.affords(steps) {
			return false
		}
		m.trail(number, p.price/tick)
		if steps > 0 {
			m.work.complete(steps)
		}
	}
	p.trails = false
	slot := m.orders.firstReached(number, levels.Stopped+uint8(Buy), p.price/tick)
	if slot == 0 {
		slot = m.orders.firstReached(number, levels.Stopped+uint8(Sell), (p.price+tick-1)/tick)
	}
	switch {
	case slot == 0:
		b.traded, b.prices = [...]tradedPrice{b.traded[1], b.traded[2], {}}, b.prices-1
	case !m.work.affords(m.work.fill):
		return false
	default:
		m.work.looked++
		m.work.complete(m.work.fill)
		m.withdraw(slot)
		m.enqueue(slot, levels.Elected, 0, true)
	}
	return true
}

// retrySide does the next part of step 3, and reports whether the budget covered it.
func (m *Market) retrySide(number uint16, side Side) bool {
	why := NotFillable
	if m.trades(number) {
		why = m.retryFirst(number, side)
	}
	if why == NotFillable {
		m.venue.of[number].backlog.retry[side] = false
	}
	if why != paused && m.work.left == 0 {
		m.work.first = false // the search alone was a piece
	}
	return why != paused
}

// nextTurn lets the first order of a queue come in, and reports whether the budget covered it.
func (m *Market) nextTurn(number uint16, queue uint8) bool {
	if !m.work.affords(m.work.fill) {
		return false
	}
	ladders := m.orders.Of(number)
	slot := m.orders.First(&ladders[queue])
	a := m.matching.arrivalOf(m.order(slot))
	m.work.looked++
	m.withdraw(slot)
	m.takeTurn(slot, queue, a)
	m.work.complete(m.work.fill)
	return ladders[levels.Paused].Best == 0
}

// takeTurn lets an order come in that has left a queue.
func (m *Market) takeTurn(slot uint32, queue uint8, a arrival) {
	o := m.order(slot)
	b := &m.venue.of[o.Instrument].backlog
	why := m.ending(slot)
	if why == NoReason && !a.untriggered {
		why = m.turnReason(o, queue, a.minimum)
	}
	switch trades := m.trades(o.Instrument); {
	case why != NoReason:
		m.settle(slot, why)
	case a.untriggered && trades && (queue == levels.Elected || m.venue.reached(&m.ref, &m.orders, slot)),
		queue == levels.Elected && m.takesStop(o):
		m.trigger(slot)
	case a.untriggered:
		m.waitAnew(slot)
	case m.venue.collects(o.Instrument, o.tif()):
		m.collect(slot)
	case !trades:
		m.settle(slot, NoReason)
	case queue == levels.Paused && b.begun:
		r := b.reach
		m.settle(slot, m.match(slot, &r, 0))
	default:
		m.arrive(slot, min(a.minimum, o.Open))
	}
}

// turnReason returns the reject reason if an order that was accepted cannot come in at its turn.
func (m *Market) turnReason(o *order, queue uint8, minimum uint32) Reason {
	phase, postOnly := m.venue.of[o.Instrument].phase, o.conditions()&(PostOnly|PostOnlySlide) != 0
	canWait := livesOn(o.tif()) && minimum == 0
	best := m.orders.Of(o.Instrument)[1-o.Side].Best
	crosses := best != 0 && o.crosses(m.orders.Level(best).Price)
	switch {
	case o.tif() == OnClose:
	case phase == PhaseClosed && (!canWait || postOnly || o.Price == 0):
		return InstrumentClosed
	case phase.IsCall() && (!canWait || postOnly || o.Price == 0 && (queue == levels.Paused || stops.has(o.typ()) || m.buysWithoutCover(o))):
		return CallBegan
	case phase != PhaseContinuous:
	case m.live(o.Instrument) && postOnly && crosses:
		return WouldTrade
	case m.live(o.Instrument) && queue == levels.Arrived:
		return m.dayValueReason(o)
	case m.live(o.Instrument):
	case canWait && o.Price != 0 && (!crosses || o.conditions()&AllOrNone != 0): // it can rest until trading resumes
	case m.phase != StartOfMarketHours:
		return MarketClosed
	default:
		return InstrumentHalted
	}
	return NoReason
}

// codeMatching is the section of the budget, the backlogs, and what else bounded work keeps.
func (m *Market) codeMatching(c *state.Codec) {
	t := &m.matching
	if left := state.Count[uint32](c, m.work.left); c.Reading {
		m.work.workSizes, m.work.left = boundedWork, left
		m.venue.shareRevisions(&m.ref)
	}
	for i := range state.Each[uint16](c, len(t.costly), mostCostly+retryingFirms, "firms with costly all-or-none orders") {
		f := state.Element(c, &t.costly, i-1)
		c.Values(&f.until, &f.instrument, &f.participant, &f.side)
		if int(f.participant) > m.NumParticipants() {
			c.Fail("all-or-none orders of participant %d", f.participant)
		}
	}
	for i := range state.Each[uint16](c, len(t.busy), refdata.MaxNumbers, "busy instruments") {
		number := state.Element(c, &t.busy, i-1)
		state.Value(c, number)
		if !m.ref.Has(*number) {
			c.Fail("a backlog of instrument %d", *number)
			return
		}
		m.codeBacklog(c, m.ref.Current(*number))
	}
	for number := 1; number < len(m.venue.of); number++ {
		d, still := &m.venue.of[number].deferred, &m.trails[number].still
		has := d.due || *still != [2]int64{}
		c.Values(&has)
		if has {
			c.Values(&d.due, &d.byOperator, &d.to, still)
		}
		if d.to >= PhaseVolatilityCall {
			c.Fail("a change of instrument %d to the phase %d", number, d.to)
		}
	}
}

func (m *Market) codeBacklog(c *state.Codec, number uint16) {
	b := &m.venue.of[number].backlog
	c.Values(&b.busy, &b.owner, &b.retry[Buy], &b.retry[Sell], &b.begun, &b.reach, &b.prices)
	if int(b.prices) > len(b.traded) || !b.busy {
		c.Fail("the backlog of instrument %d", number)
		return
	}
	for i := range b.prices {
		c.Values(&b.traded[i].price, &b.traded[i].trails)
	}
	for queue := levels.Paused; queue < levels.Ladders; queue++ {
		for slot := m.orders.First(&m.orders.Of(number)[queue]); slot != 0; slot = m.orders.After(slot) {
			a := m.matching.arrivalOf(m.order(slot))
			c.Values(&a.stop, &a.minimum, &a.untriggered)
			if c.Reading {
				m.matching.keep(m.order(slot).ID, a)
				if a.untriggered && int(m.order(slot).Session) <= m.NumSessions() {
					m.countQueuedStop(m.order(slot), 1)
				}
			}
		}
	}
}
