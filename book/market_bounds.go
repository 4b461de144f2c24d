package book

import "exchange/book/internal/table"

// Bounds are the limits that decide whether an order is accepted. A market begins with those of its
// Limits. SetBounds makes them part of the state: from then on markets with different Limits do the
// same, and a log is replayed as it was executed, whatever the Limits are then. These only say how
// large the tables are.
type Bounds struct {
	Orders     int `json:"orders"`
	ClientIDs  int `json:"client_ids"`
	PriceNodes int `json:"price_nodes"`
}

// ErrTables is what a market panics with when the Bounds allow what its tables have no room for. It
// cannot reject the order, since other markets accept it. The error of a snapshot that is too large
// for the tables wraps it too.
var ErrTables = table.ErrTooSmall

// Bounds returns the highest ones for which the tables have room.
func (l Limits) Bounds() Bounds {
	l = l.clamp()
	return Bounds{l.Orders, l.ClientIDs, l.PriceNodes}
}

// Min has the lower one of each.
func (b Bounds) Min(o Bounds) Bounds {
	return Bounds{min(b.Orders, o.Orders), min(b.ClientIDs, o.ClientIDs), min(b.PriceNodes, o.PriceNodes)}
}

func (b Bounds) valid() bool {
	return b == Limits{Orders: b.Orders, ClientIDs: b.ClientIDs, PriceNodes: b.PriceNodes}.Bounds()
}

// Bounds returns those in force; decided: by a SetBounds, and not by this market's Limits.
func (m *Market) Bounds() (b Bounds, decided bool) {
	if m.day.bounds != (Bounds{}) {
		return m.day.bounds, true
	}
	if !m.rules.hasHigherBounds() {
		return m.limits.earlierBounds(), false
	}
	return m.limits.Bounds(), false
}

// setBounds ends no order: where more are open than may be now, new ones are rejected.
func (m *Market) setBounds() {
	if b := m.cmd.bounds(); m.rules.hasSetBounds() && b.valid() {
		m.day.bounds = b
		m.bound()
	}
}

// bound gives the tables the bounds in force.
func (m *Market) bound() {
	b, decided := m.Bounds()
	m.most, m.ids.Limit, m.fewNodes = b.Orders, b.ClientIDs, b.PriceNodes/2
	m.orders.KeepNodes(m.limits.PriceNodes - b.PriceNodes)
	m.details.limit = b.ClientIDs
	if m.rules.hasHigherBounds() {
		m.details.limit = min(b.ClientIDs, maxDetails)
	}
	m.ids.Places = m.limits.ids()
	if decided {
		m.ids.Places = b.ClientIDs + b.Orders
	}
}
