package book

import "exchange/book/internal/levels"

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
}

func (t *trails) count(participant uint16, more int) {
	for len(t.of) <= int(participant) {
		t.of = append(t.of, 0)
	}
	t.of[participant] += uint32(more)
	t.all += more
}

// trailingUsed tells whether the participant of a session has its share of an instrument's trailing
// stops: as many as there are places left.
func (m *Market) trailingUsed(instrument, session uint16) bool {
	b, own, participant := &m.trails[instrument], 0, int(m.sessions.All[session].Participant)
	if participant < len(b.of) {
		own = int(b.of[participant])
	}
	return m.day.behaviour >= answersBehaviour && own >= mostTrailing-b.all
}

// trailFrom is the stop price at a distance from a trade.
func trailFrom(side Side, last, distance int64) int64 {
	if side == Buy {
		return last + distance
	}
	return last - distance
}

// startTrailing adds a stop to its instrument's trailing ones, which stand in the order of their
// ids.
func (m *Market) startTrailing(slot uint32) {
	o := m.order(slot)
	b := &m.trails[o.Instrument]
	b.count(m.sessions.All[o.Session].Participant, 1)
	before := b.newest[o.Side]
	for before != 0 && m.order(before).ID > o.ID { // only one that was replaced goes back
		before = m.orders.Terms(before).Older
	}
	behind := b.oldest[o.Side]
	if before != 0 {
		behind = m.orders.Terms(before).Newer
	}
	m.linkTrailing(o, before, slot)
	m.linkTrailing(o, slot, behind)
}

// stopTrailing takes a stop out of its instrument's trailing ones.
func (m *Market) stopTrailing(slot uint32) {
	o, t := m.order(slot), m.orders.Terms(slot)
	m.trails[o.Instrument].count(m.sessions.All[o.Session].Participant, -1)
	m.linkTrailing(o, t.Older, t.Newer)
}

// linkTrailing makes two stops neighbours in the list of an order's side; 0 is the list's end.
func (m *Market) linkTrailing(of *order, older, newer uint32) {
	b := &m.trails[of.Instrument]
	if m.orders.Terms(older).Newer = newer; older == 0 {
		b.oldest[of.Side] = newer
	}
	if m.orders.Terms(newer).Older = older; newer == 0 {
		b.newest[of.Side] = older
	}
}

// trail moves the trailing stops that a trade's price has got further away from, in the order of
// their ids. It takes time in proportion to their number. One for which there is no room at its new
// price is cancelled.
func (m *Market) trail(instrument uint16, price int64) {
	b := &m.trails[instrument]
	for side := range b.oldest {
		for slot := b.oldest[side]; slot != 0; {
			o, t := m.order(slot), m.orders.Terms(slot)
			next := t.Newer
			stop := trailFrom(o.side(), price, t.Trail)
			if (o.side() == Buy && stop < t.Stop || o.side() == Sell && stop > t.Stop) && m.sweepOf(slot, 0) == nil {
				m.dequeue(slot)
				if o.typ() == TrailingStopLimit {
					o.Price = min(max(o.Price+stop-t.Stop, 1), m.ref.Instruments[instrument].MaxPrice)
				}
				t.Stop = stop
				m.orders.Enqueue(slot, levels.Stopped+o.Side, stop, m.counters.index)
				m.expose(o, 1)
				if !m.orders.LastRoom() {
					m.end(slot, BookFull, nil)
				}
			}
			slot = next
		}
	}
}
