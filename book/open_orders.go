package book

import (
	"cmp"
	"slices"
)

// openOrders lists the open orders of a session, the oldest first, in m.told. An order does not
// know the others of its session, since that would cost every order time. So the owners of all
// slots are read, which are a 64th of the orders' memory.
func (m *Market) openOrders(session uint16) {
	p, open := &m.pool, m.sessions[session].OpenOrders
	m.told = m.told[:0]
	for slot := 0; len(m.told) < open; slot++ {
		next := slices.Index(p.owners[slot:p.linked+1], session)
		if next < 0 {
			panic("book: a session has fewer open orders than it counts")
		}
		slot += next
		if id := p.orders[slot].name.clientID(); p.find(session, &id) == uint32(slot) {
			m.told = append(m.told, uint32(slot))
		} else {
			p.owners[slot] = 0 // its order has ended
		}
	}
	slices.SortFunc(m.told, func(a, b uint32) int { return cmp.Compare(p.orders[a].id, p.orders[b].id) })
}
