package epoch

import (
	"exchange/consensus"
	"exchange/internal/planted"
)

// order is an operator's order to continue from this member. It is for one outage, and for the
// members as the operator saw them.
type order struct {
	until int // tick
	// seen has the members that answered when the order was given, and have answered ever since.
	seen map[int]bool
	// Of a takeover: the new voters, and the members whose journals are compared.
	voters, survivors consensus.Seats
	// earlier has the members whose last answer is from before the takeover was ordered. They may
	// have stopped since, so that answer does not end the order. They may also run, so it waits.
	earlier map[int]bool
}

// Continue makes this member the one that the cluster continues from, on the order of an operator:
// entries that only others have are given up. The order ends when an epoch begins, when the cluster
// is seen to live, when a member that was away returns with more entries, and after two minutes.
func (m *Member) Continue() {
	m.order = &order{until: m.tick + orderLasts, seen: map[int]bool{}}
	for id, p := range m.peers {
		m.order.seen[id] = m.tick-p.at <= fresh
	}
	m.standAt, m.ballot = m.tick, 0
	m.leave = m.runs && !m.lives
}

// Ordered tells whether an order of Continue is in force.
func (m *Member) Ordered() bool { return m.order != nil }

// checkOrder ends the order if it does not hold any more.
func (m *Member) checkOrder() {
	if m.order == nil || planted.Bug("order outlasts the outage") {
		return
	}
	own := m.Info()
	ends := own.Lives || m.tick >= m.order.until && m.chosen == nil
	ends = ends || m.takesOver() && m.chosen == nil && !m.orderWaits() && m.oldVotersAnswer()
	for id, p := range m.peers {
		if m.tick-p.at > fresh {
			m.order.seen[id] = false
			continue
		}
		if m.order.earlier[id] {
			continue
		}
		ends = ends || p.Lives || !m.order.seen[id] && !m.order.survivors.Has(id) && m.chosen == nil && p.ahead(&own)
	}
	if ends {
		m.order, m.ballot, m.chosen = nil, 0, nil
	}
}

// acceptedAnOrder tells whether this member has accepted a base that an operator chose. The epoch
// may have begun without anybody knowing, so any majority of journals completes the agreement.
func (m *Member) acceptedAnOrder() bool {
	r := &m.record
	return r.Accepted != 0 && r.Begun.Number > 0 && r.History != r.Begun.History
}
