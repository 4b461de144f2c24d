package book

// own reports whether two orders belong to one group and the incoming one asks that they do not
// trade.
func (m *Market) own(in *order, resting uint32) bool {
	return in.Marks >= 1<<selfTradeShift && m.sameGroup(in.Session, m.order(resting).Session)
}

func (m *Market) sameGroup(session, other uint16) bool {
	a, b := &m.ref.Participants[m.sessions.All[session].Participant], &m.ref.Participants[m.sessions.All[other].Participant]
	return a.Group == b.Group || a.Label != "" && a.Label == b.Label
}

// prevented is a trade that decrement had in its hands last: what its events, of which the incoming
// order's may come later, have to say.
type prevented struct {
	qty   uint32
	price int64 // 0: it was prevented in another way
}

// tellPrevented adds to an event, already sent, what would have traded, at which price, and whether
// its order rested.
func (m *Market) tellPrevented(e *Event, resting bool) {
	if m.has(e.Session, reportsDecrement) {
		e.LastQty, e.LastPrice, e.Resting = int64(m.kept.qty), m.kept.price, resting
	}
}

// prevent does what the incoming order asks for in place of a trade. It returns the reason if the
// incoming order ends.
func (m *Market) prevent(incoming, resting uint32, price int64) Reason {
	in := m.order(incoming)
	m.kept = prevented{}
	switch in.selfTrade() {
	case CancelNewest:
		return SelfTradePrevented
	case CancelOldest:
		m.cancelOldest(incoming, resting, price)
		return NoReason
	case CancelBoth:
		m.end(resting, SelfTradePrevented, nil)
		return SelfTradePrevented
	}
	return m.decrement(incoming, resting, price)
}

// cancelOldest ends the resting order. The report may say what would have traded.
func (m *Market) cancelOldest(incoming, resting uint32, price int64) {
	rest := m.order(resting)
	qty, told := min(m.order(incoming).Open, rest.Open), m.has(rest.Session, reportsCancelOldest)
	m.end(resting, SelfTradePrevented, nil)
	if told {
		e := &m.out[len(m.out)-1]
		e.LastQty, e.LastPrice, e.Resting, e.Code = int64(qty), price, true, cancelledOldest
	}
}

// decrement takes the smaller open quantity off both orders; what has nothing left is cancelled.
func (m *Market) decrement(incoming, resting uint32, price int64) Reason {
	in, rest := m.order(incoming), m.order(resting)
	off := min(in.Open, rest.Open)
	m.kept = prevented{off, price}
	for _, slot := range [2]uint32{incoming, resting} {
		if m.has(m.order(slot).Session, countsPrevented) {
			m.orders.termsOf(slot).Prevented += off
		}
	}
	if off == rest.Open {
		m.end(resting, SelfTradePrevented, nil)
	} else {
		e := m.shrink(resting, off)
		e.Reason = SelfTradePrevented
		m.orders.unasked(m.rules, e, resting)
		m.send(e, rest.Session)
	}
	m.tellPrevented(&m.out[len(m.out)-1], true)
	if off == in.Open {
		return SelfTradePrevented
	}
	in.Qty -= off
	in.Open -= off
	e := m.about(Reduced, incoming)
	e.LastQty, e.Reason = int64(off), SelfTradePrevented
	m.orders.unasked(m.rules, e, incoming)
	m.send(e, in.Session)
	m.tellPrevented(e, false)
	return NoReason
}
