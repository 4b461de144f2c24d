package book

// target finds the open order that a Cancel, Replace or Reduce means, by any id that leads to it.
// If there is none, or the request is refused, it answers and gives 0. The request's own id is
// remembered.
func (m *Market) target() (slot uint32, request place) {
	c := m.cmd
	slot, over := m.known(&c.OrigID) // first: it may note an id of the request's family
	request = m.look(&c.ClientID)
	reason := c.Reason
	switch {
	case reason != NoReason:
	case request.numbered && !m.numbers():
		reason = UnsupportedOrder
	case request.state != neverSeen:
		reason = DuplicateClientID
	case c.ClientID[0] != 0 && !request.numbered && c.Kind != Cancel && m.noMoreIDs() != NoReason:
		// a Cancel needs no id: an order can always be taken out
		reason = m.noMoreIDs()
	case slot != 0 && c.differs(m.pool.orders[slot].kinds(), m.pool.orders[slot].id), over != nil && c.differs(over.kinds, over.id):
		reason = OrderDiffers
	case over != nil:
		reason = TooLateToCancel
	case slot == 0:
		reason = m.unknown(&c.OrigID)
	}
	switch {
	case reason == NoReason:
		return slot, request
	case reason == DuplicateClientID && c.Flags&PossResend != 0: // it may have been done before
		m.tell(&c.ClientID)
		return 0, place{}
	}
	m.refuseRequest(request, slot, over, reason)
	return 0, place{}
}

// unknown is why nothing can be said of an id that leads to no order. Of orders that ended before
// an older snapshot was taken it is only known that they were there.
func (m *Market) unknown(id *ClientID) Reason {
	if id[0] != 0 && m.ids.number(makeKey(m.cmd.Session, id)) == 0 {
		if _, state := m.ids.find(makeKey(m.cmd.Session, id), m.cmd.Session, id); state == wasOrder {
			return TooLateToCancel
		}
	}
	return UnknownOrder
}

// place is where a command's id is, or would be, in the table of ids.
type place struct {
	key   idKey
	block uint32
	state idState
	// numbered ids are not in the table: their session knows which were used.
	numbered bool
}

// look finds the place of an id of the command's session; one that is empty is never seen.
func (m *Market) look(id *ClientID) (p place) {
	if id[0] == 0 {
		return place{}
	}
	p.key = makeKey(m.cmd.Session, id)
	if id[0] == NumberedID {
		p.numbered = true
		return p
	}
	p.block, p.state = m.ids.find(p.key, m.cmd.Session, id)
	if p.state == neverSeen && m.sealing.matters() && m.sealing.knows(p.key) {
		p.state = notOrder
	}
	return p
}

// refuseRequest answers a request that changes nothing, and remembers its id. It is about an open
// order, or one that is over, or none.
func (m *Market) refuseRequest(request place, slot uint32, over *outcome, why Reason) {
	c := m.cmd
	e := m.event(CancelRejected)
	switch {
	case slot != 0:
		o := &m.pool.orders[slot]
		if m.remember(request, o.number) {
			m.locate(slot)
		}
		e.OrderID, e.Ref, e.Qty, e.Cum, e.Leaves, e.Price = o.id, o.ref, int64(o.qty), int64(o.cum()), int64(o.open), o.price
		e.Instrument, e.Side, e.Type, e.TIF, e.Notional = o.instrument, o.side, o.typ, o.tif, o.notional
		e.Flags = m.amended(o)
	case over != nil:
		m.rememberOver(request, over)
		e.aboutOver(over)
	default:
		m.remember(request, 0)
	}
	e.Reason, e.InSeq, e.Code = why, c.InSeq, 'F'
	copyID(&e.ClientID, &c.ClientID)
	copyID(&e.OrigID, &c.OrigID)
	if c.Kind == Replace {
		e.Code = 'G'
	}
	m.send(e, c.Session)
}

// amended is the flag of an order that was replaced or reduced.
func (m *Market) amended(o *order) uint8 {
	if o.number&amended != 0 {
		return Amended
	}
	return 0
}

// unasked says in an event that nobody asked for whether the order was amended before: it still is.
func (m *Market) unasked(e *Event, slot uint32) {
	if m.day.behaviour >= answersBehaviour {
		e.Flags = m.amended(&m.pool.orders[slot])
	}
}

func (m *Market) cancel() {
	if !m.accept() {
		return
	}
	slot, request := m.target()
	if slot == 0 {
		return
	}
	m.remember(request, m.pool.orders[slot].number)
	m.end(slot, UserRequest, &m.cmd.ClientID)
}

// remember keeps the command's id, which names no order of its own, if it is new and there is room.
// number is that of the order that it leads to.
func (m *Market) remember(p place, number uint32) (kept bool) {
	if m.cmd.ClientID[0] == 0 || p.numbered || p.state != neverSeen || m.noMoreIDs() != NoReason {
		return false
	}
	m.ids.add(p.block, p.key, false)
	m.ids.leadsTo(number)
	return true
}

// reduce takes quantity off, at or above what is open the whole order.
func (m *Market) reduce() {
	c := m.cmd
	if !m.accept() {
		return
	}
	slot, request := m.target()
	if slot == 0 {
		return
	}
	o := &m.pool.orders[slot]
	switch {
	case c.Qty < 1:
		m.refuseRequest(request, slot, nil, QuantityOutOfRange)
	case c.Qty >= int64(o.open):
		m.remember(request, o.number)
		m.end(slot, UserRequest, &c.ClientID)
	default:
		m.lower(slot, uint32(c.Qty), m.rename(slot, request))
	}
}

// rename makes the request's id the order's, if it has one, and gives the one before, which still
// leads to the order.
func (m *Market) rename(slot uint32, p place) (before ClientID) {
	o := &m.pool.orders[slot]
	if m.cmd.ClientID[0] != 0 {
		before = o.name.clientID()
		if p.numbered {
			clear(before[NumberedLen:])
			m.keepNumber(slot, &before)
		} else {
			m.ids.add(p.block, p.key, true)
			m.ids.leadsTo(o.number)
			m.locate(slot)
		}
		m.pool.unname(slot)
		m.pool.name(slot, m.cmd.Session, &m.cmd.ClientID)
	}
	if o.number != 0 {
		o.number |= amended
	}
	return before
}

// lower takes quantity off a resting order where it stands, because its owner asked. before is the
// id that it had.
func (m *Market) lower(slot, off uint32, before ClientID) {
	o := &m.pool.orders[slot]
	e := m.shrink(slot, off)
	e.InSeq, e.OrigID = m.cmd.InSeq, before
	m.send(e, o.session)
	if off == 0 || o.marks&marks(AllOrNone) == 0 || m.waiting(slot) {
		return
	}
	instrument, side := o.instrument, o.side
	if b := &m.books[instrument]; m.phase == 'Q' && b.info.State == 'T' {
		m.tryAgain(slot)
		m.retry(instrument, 1-side)
		m.runElected()
	}
}
