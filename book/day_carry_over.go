package book

// A new day begins with the orders that live on: each gets its id and its details noted again, and
// those that others see are listed on the feed. A million of them take more than a second, so that
// is done in pieces too, one with each Tick. Nothing else can be done meanwhile: any other command
// first does all that is left. The leader lets none come between (Opening).

// opening is what is left to be done of it.
type opening struct {
	busy bool
	// pass goes through the market a second time if instruments have a new revision: then it is
	// busy, and cancels the orders that could not move. No order may end before all ids are noted.
	pass pass
	// kept is the first number of details that the new day keeps.
	kept uint32
}

// Opening reports whether a new day is beginning, so that only Ticks should come.
func (m *Market) Opening() bool { return m.opening.busy }

// openOn takes over the next orders. Behind the last one market hours begin.
func (m *Market) openOn() {
	t, p, left := &m.sweeps, &m.opening.pass, m.sweeps.pieceNow(m.rules)
	for left > 0 {
		left -= t.look
		switch slot := p.next; {
		case slot != 0 && p.busy && !m.ref.Instruments[p.instrument].Retired:
			p.next = 0
		case slot != 0:
			p.next = m.orders.After(slot)
			left -= t.end - t.look
			m.carryIntoDay(slot)
		case m.orders.nextLadder(&m.ref, p):
		case !p.busy && m.orders.hasMisfits(&m.ref):
			*p = pass{busy: true, ladder: beforeFirst}
		default:
			m.opened()
			return
		}
	}
}

// carryIntoDay does with an order what the pass is for. An order that moves to a new revision is
// met again there, since that has a higher number.
func (m *Market) carryIntoDay(slot uint32) {
	switch retired := m.ref.Instruments[m.order(slot).Instrument].Retired; {
	case m.opening.pass.busy:
		m.dropMisfit(slot)
	case retired && m.refit(slot):
	case retired || !m.orders.visible(slot):
		m.takeOver(slot)
	default:
		m.takeOver(slot)
		e := m.about(Rested, slot)
		m.orders.show(e, slot)
		m.onFeed(e, feedAdd)
	}
}

func (m *Market) opened() {
	m.tookOver()
	m.opening = opening{}
	m.pointOfNewDay(StartOfSystemHours)
	m.pointOfNewDay(StartOfMarketHours)
}
