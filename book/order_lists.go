package book

import (
	"cmp"
	"math"
	"slices"
)

// Each open order is in one of its session's lists (levels.SessionLists), from its acceptance to
// its end. A session has one list for each side of each instrument. A list is sorted by order id,
// so a restored market has the same lists as the market that wrote the snapshot.

// lastList is the highest number of a list.
const lastList = 2*math.MaxUint16 + 1

// listOf returns the number of the list for a side of an instrument. All revisions of an instrument
// share their lists, so an order stays in its list when the tick or lot size changes.
func (ve *venue) listOf(instrument uint16, side Side) uint32 {
	return 2*uint32(ve.of[instrument].firstNumber) + uint32(side)
}

// listRestored puts all orders of a restored market into their sessions' and customers' lists.
func (m *Market) listRestored() {
	type restored struct {
		id         uint64
		slot, list uint32
	}
	bySession := make([][]restored, len(m.sessions.All))
	for session := range bySession {
		bySession[session] = make([]restored, 0, m.sessions.All[session].OpenOrders)
	}
	for slot := range m.orders.All {
		o := m.order(slot)
		bySession[o.Session] = append(bySession[o.Session], restored{o.ID, slot, m.venue.listOf(o.Instrument, o.side())})
	}
	for session, orders := range bySession {
		slices.SortFunc(orders, func(a, b restored) int { return cmp.Compare(a.id, b.id) })
		for _, o := range orders {
			m.lists.Add(uint16(session), o.list, o.slot)
			if m.isOmnibus(uint16(session)) {
				m.listForCustomer(o.slot)
			}
		}
	}
}

// ordersOf returns the slots of all open orders of the given sessions, oldest first. The result
// reuses the memory of dst.
func (m *Market) ordersOf(dst []uint32, sessions ...uint16) []uint32 {
	dst = dst[:0]
	for _, session := range sessions {
		dst = slices.Grow(dst, m.sessions.All[session].OpenOrders)
		list, slot := m.lists.First(session, 0, lastList)
		for slot != 0 {
			m.showProgress()
			dst = append(dst, slot)
			slot = m.lists.Newer(slot)
			if slot == 0 {
				list, slot = m.lists.First(session, list+1, lastList)
			}
		}
	}
	compared := 0
	slices.SortFunc(dst, func(a, b uint32) int {
		compared++
		if compared%progressEvery == 0 {
			m.showProgress()
		}
		return m.orders.OlderFirst(a, b)
	})
	return dst
}
