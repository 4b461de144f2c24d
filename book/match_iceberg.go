package book

// refresh shows the next part of an iceberg, at the back of those that are seen at its price.
func (m *Market) refresh(slot uint32) {
	o := m.order(slot)
	behind := o.Next
	m.orders.Refresh(slot)
	if o.Next != behind {
		m.sweeps.moved(slot, behind)
	}
	m.counters.ref++
	old := o.Ref
	o.Ref = m.counters.ref
	e := m.about(Refreshed, slot)
	e.OldRef = old
	m.orders.show(e, slot)
	m.onFeed(e, feedAdd)
	if m.has(o.Session, reportsRefreshed) {
		m.send(e, o.Session)
	}
}

// shrink lowers a resting order's quantity where it stands, of an iceberg first what is not shown.
// The event is to be sent by the caller.
func (m *Market) shrink(slot, off uint32) *Event {
	seen := m.lowerOpen(slot, off, false)
	m.order(slot).Qty -= off
	e := m.about(Reduced, slot)
	e.LastQty = int64(off)
	if seen > 0 && m.orders.visible(slot) {
		if seen != off {
			e.Shown = int64(seen)
		}
		m.onFeed(e, feedReduce)
	}
	return e
}
