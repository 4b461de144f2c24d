package book

import (
	"cmp"
	"slices"
)

// openOrders lists the open orders of a session, the oldest first, in m.statusSlots. There is no
// list for each session, since that would slow down every order. So it reads the owners of all
// slots, which take a 64th of the orders' memory.
func (m *Market) openOrders(session uint16) {
	p, open := &m.pool, m.sessions[session].OpenOrders
	m.statusSlots = m.statusSlots[:0]
	for slot := 0; len(m.statusSlots) < open; slot++ {
		next := slices.Index(p.owners[slot:p.linked+1], session)
		if next < 0 {
			panic("book: a session has fewer open orders than it counts")
		}
		slot += next
		if id := p.orders[slot].name.clientID(); p.find(session, &id) == uint32(slot) {
			m.statusSlots = append(m.statusSlots, uint32(slot))
		} else {
			p.owners[slot] = 0 // its order has ended
		}
	}
	slices.SortFunc(m.statusSlots, func(a, b uint32) int { return cmp.Compare(p.orders[a].id, p.orders[b].id) })
}
