package book

// Trailing stops. Each trade that is further away from them than any before moves all those of its
// side, so there are only so many in an instrument: more would have everybody wait for whoever
// entered them. Of these places a participant has a share, as of those for open orders
// (order_quota.go).

// mostTrailing is how many trailing stops may wait in an instrument, from answersBehaviour on.
const mostTrailing = 4096

// trails counts an instrument's trailing stops, all of them and by participant.
type trails struct {
	all int
	of  []uint32 // empty before the first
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
func (m *Market) trailingUsed(b *instrumentBook, session uint16) bool {
	own, participant := 0, int(m.sessions[session].Participant)
	if participant < len(b.trails.of) {
		own = int(b.trails.of[participant])
	}
	return m.day.behaviour >= answersBehaviour && own >= mostTrailing-b.trails.all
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
	o := &m.pool.orders[slot]
	m.books[o.instrument].trails.count(m.sessions[o.session].Participant, 1)
	first := &m.books[o.instrument].trailing[o.side]
	newest := &m.books[o.instrument].newestTrailing[o.side]
	before := *newest
	for before != 0 && m.pool.orders[before].id > o.id { // only one that was replaced goes back
		before = m.pool.terms[before].older
	}
	t := &m.pool.terms[slot]
	t.older = before
	if before != 0 {
		t.newer = m.pool.terms[before].newer
		m.pool.terms[before].newer = slot
	} else {
		t.newer = *first
		*first = slot
	}
	if t.newer != 0 {
		m.pool.terms[t.newer].older = slot
	} else {
		*newest = slot
	}
}

// stopTrailing takes a stop out of its instrument's trailing ones.
func (m *Market) stopTrailing(slot uint32) {
	o, t := &m.pool.orders[slot], &m.pool.terms[slot]
	b := &m.books[o.instrument]
	b.trails.count(m.sessions[o.session].Participant, -1)
	if t.older != 0 {
		m.pool.terms[t.older].newer = t.newer
	} else {
		b.trailing[o.side] = t.newer
	}
	if t.newer != 0 {
		m.pool.terms[t.newer].older = t.older
	} else {
		b.newestTrailing[o.side] = t.older
	}
	t.older, t.newer = 0, 0
}

// trail moves the trailing stops that a trade's price has got further away from, in the order of
// their ids. It takes time in proportion to their number. One for which there is no room at its new
// price is cancelled.
func (m *Market) trail(b *instrumentBook, price int64) {
	for side := range b.trailing {
		for slot := b.trailing[side]; slot != 0; {
			o, t := &m.pool.orders[slot], &m.pool.terms[slot]
			next := t.newer
			stop := trailFrom(o.side, price, t.trail)
			if (o.side == Buy && stop < t.stop || o.side == Sell && stop > t.stop) && m.sweepOf(o, 0) == nil {
				m.dequeue(slot)
				if o.typ == TrailingStopLimit {
					o.price = min(max(o.price+stop-t.stop, 1), b.maxPrice)
				}
				t.stop = stop
				m.enqueue(slot, stopped+uint8(o.side), stop)
				if !m.nodes.last(m.nodes.kept) {
					m.end(slot, BookFull, nil)
				}
			}
			slot = next
		}
	}
}
