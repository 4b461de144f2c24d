package book

import "exchange/book/internal/levels"

// A new day begins with the orders that live on: each gets its id and its details noted again, and
// those that others see are listed on the feed. A million of them take more than a second, so that
// is done in pieces too, one with each Tick. Nothing else can be done meanwhile: any other command
// first does all that is left. The leader lets none come between (Opening).

// opening is what is left to be done of it.
type opening struct {
	busy bool
	// pass goes through the market twice if orders move to a new revision of their instrument. It
	// is busy the first time, when only those orders are looked at.
	pass pass
	// kept is the first number of details that the new day keeps.
	kept uint32
}

// Opening tells whether a new day is beginning, so that only Ticks should come.
func (m *Market) Opening() bool { return m.opening.busy }

// openOn takes over the next orders. Behind the last one market hours begin.
func (m *Market) openOn() {
	t, p, left := &m.sweeps, &m.opening.pass, m.pieceNow()
	for left > 0 {
		left -= t.look
		slot := p.next
		switch {
		case slot == 0 && m.nextLadder(p):
			continue
		case slot == 0 && p.busy:
			*p = pass{ladder: levels.Ladders - 1}
			continue
		case slot == 0:
			m.opened()
			return
		case p.busy:
			if p.next = 0; m.ref.Instruments[p.instrument].Retired {
				p.next = m.orders.After(slot)
				m.refit(slot)
				left -= t.end - t.look
			}
			continue
		}
		m.takeOver(slot)
		if m.visible(slot) {
			e := m.about(Rested, slot)
			m.show(e, slot)
			m.onFeed(e, 'A')
		}
		left -= t.end - t.look
		p.next = m.orders.After(slot)
	}
}

func (m *Market) opened() {
	m.tookOver()
	m.opening = opening{}
	m.pointOfNewDay('S')
	m.pointOfNewDay('Q')
}
