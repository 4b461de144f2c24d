package book

import (
	"math"
	"slices"

	"exchange/book/internal/levels"
)

// Trailing stops. Each trade that is further away from them than any before moves all those of its
// side, so there are only so many in an instrument: more would have everybody wait for whoever
// entered them. Of these places a participant has a share, as of those for open orders
// (order_quota.go).

// mostTrailing is how many trailing stops may wait in an instrument, from answersBehaviour on.
const mostTrailing = 4096

// trails lists an instrument's trailing stops, and counts them: all, and by participant.
type trails struct {
	// oldest and newest are the ends of the list of each side (slots, 0: none).
	oldest, newest [2]uint32
	all            int
	of             []uint32 // empty before the first
	// still is, as away gives it, a price up to which no stop of a side moves. It stays when stops
	// leave, and decides what a trade costs. So from IsolationBehaviour on it is part of the state.
	still [2]int64
}

func (t *trails) count(participant uint16, more int) {
	for len(t.of) <= int(participant) {
		t.of = append(t.of, 0)
	}
	t.of[participant] += uint32(more)
	t.all += more
}

// trailingUsed reports whether the participant of a session has its share of an instrument's
// trailing stops: as many as there are places left.
func (m *Market) trailingUsed(instrument, session uint16) bool {
	b, own, participant := &m.trails[instrument], 0, int(m.sessions.All[session].Participant)
	if participant < len(b.of) {
		own = int(b.of[participant])
	}
	return m.rules.sharesTrailingStops() && own >= mostTrailing-b.all
}

// trailFrom returns the stop price at a distance from a trade.
func trailFrom(side Side, last, distance int64) int64 {
	if side == Buy {
		return last + distance
	}
	return last - distance
}

// startTrailing adds a stop to its instrument's trailing ones.
func (m *Market) startTrailing(slot uint32) {
	o := m.order(slot)
	b := &m.trails[o.Instrument]
	b.count(m.sessions.All[o.Session].Participant, 1)
	b.noteStill(o.Side, m.orders.Terms(slot))
	b.link(&m.orders, o.Side, b.newest[o.Side], slot)
	b.link(&m.orders, o.Side, slot, 0)
}

// noteStill lowers still to the furthest price that leaves a stop where it is.
func (t *trails) noteStill(side uint8, stop *levels.Terms) {
	t.still[side] = min(t.still[side], away(side, trailFrom(1-Side(side), stop.Stop, stop.Trail)))
}

// away rises as a price gets further away from the stops of a side.
func away(side uint8, price int64) int64 {
	if Side(side) == Buy {
		return -price
	}
	return price
}

// mayMove reports whether a price may move trailing stops of a side.
func (t *trails) mayMove(side uint8, price int64) bool {
	return t.oldest[side] != 0 && away(side, price) > t.still[side]
}

// stopTrailing takes a stop out of its instrument's trailing ones.
func (m *Market) stopTrailing(slot uint32) {
	o, t := m.order(slot), m.orders.Terms(slot)
	m.trails[o.Instrument].count(m.sessions.All[o.Session].Participant, -1)
	m.trails[o.Instrument].link(&m.orders, o.Side, t.Older, t.Newer)
}

// link makes two stops neighbours in the list of a side; 0 is the list's end.
func (t *trails) link(orders *openOrders, side uint8, older, newer uint32) {
	orders.Terms(older).Newer = newer
	if older == 0 {
		t.oldest[side] = newer
	}
	orders.Terms(newer).Older = older
	if newer == 0 {
		t.newest[side] = older
	}
}

// trail moves the trailing stops that a trade's price has got further away from, in the order of
// their ids. It takes time in proportion to their number, unless none can move. One for which there
// is no room at its new price is cancelled.
func (m *Market) trail(instrument uint16, price int64) {
	b := &m.trails[instrument]
	for side := range uint8(2) {
		if !b.mayMove(side, price) {
			continue
		}
		moving := m.matching.moving[:0]
		b.still[side] = math.MaxInt64
		for slot := b.oldest[side]; slot != 0; slot = m.orders.Terms(slot).Newer {
			t := m.orders.Terms(slot)
			m.work.looked++
			if away(side, trailFrom(Side(side), price, t.Trail)) > away(side, t.Stop) && m.sweepOf(slot, 0) == nil {
				moving = append(moving, slot)
			} else {
				b.noteStill(side, t)
			}
		}
		slices.SortFunc(moving, m.orders.OlderFirst)
		for _, slot := range moving {
			m.moveStop(slot, price)
		}
		m.matching.moving = moving
	}
}

// moveStop puts a trailing stop at its distance from a price.
func (m *Market) moveStop(slot uint32, price int64) {
	o, t := m.order(slot), m.orders.Terms(slot)
	stop := trailFrom(o.side(), price, t.Trail)
	nodes := m.orders.NodesLeft()
	m.dequeue(slot)
	if o.typ() == TrailingStopLimit {
		o.Price = trailedLimit(&m.ref, o, stop-t.Stop)
	}
	t.Stop = stop
	m.trails[o.Instrument].noteStill(o.Side, t)
	m.orders.Enqueue(slot, levels.Stopped+o.Side, stop, m.counters.index)
	m.expose(o, 1)
	switch {
	case !m.orders.LastRoom():
		m.end(slot, BookFull, nil)
	case m.orders.NodesLeft() < nodes && m.nodesUsed(o.Session):
		m.end(slot, ShareOfLevelsFull, nil)
	}
}

// trailedLimit returns the limit of a trailing stop-limit order whose stop price moves by so many
// ticks.
func trailedLimit(ref *catalog, o *order, ticks int64) int64 {
	return min(max(o.Price+ticks, 1), ref.Instruments[o.Instrument].MaxPrice)
}
