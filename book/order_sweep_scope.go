package book

import "exchange/book/internal/levels"

// This file says which orders a sweep means, and where its pass has to look for them.

// means reports whether a sweep means an open order.
func (m *Market) means(s *sweep, slot uint32) bool {
	o := m.order(slot)
	if o.ID > s.last || !m.selects(s, o) {
		return false
	}
	if s.only == onlyAccount && !hasAccount(m.details.fieldsOfOrder(&m.orders, slot), &s.pattern) {
		return false
	}
	return s.whose != ofAuction || o.tif() != OnClose || !m.orders.held(slot)
}

// selects reports whether an order has the owner, the id and the kind that a sweep asks for.
func (m *Market) selects(s *sweep, o *order) bool {
	if s.instrument != 0 && o.Instrument != s.instrument || s.flags&OneSide != 0 && o.side() != s.side ||
		s.only == onlyDayOrders && !o.endsWithDay() {
		return false
	}
	switch s.whose {
	case ofSession:
		return o.Session == s.of &&
			(s.pattern == ClientID{} || s.only == onlyAccount || alike(&o.Name, &s.pattern)) &&
			(s.flags&oneGroup == 0 || groupOf(&o.Name) == groupOf(s.pattern.raw()))
	case ofParticipant:
		return m.sessions.All[o.Session].Participant == s.of
	case ofDay:
		return o.endsWithDay()
	case ofPostOnly:
		return o.conditions()&(PostOnly|PostOnlySlide) != 0
	case ofAuction, ofClose:
		return forAuction(o.tif())
	case ofTIF:
		return o.TIF == s.code
	}
	return true
}

// firmOf returns the participant whose orders a sweep means; 0: it means those of all.
func (m *Market) firmOf(s *sweep) uint16 {
	switch s.whose {
	case ofSession:
		return m.sessions.All[s.of].Participant
	case ofParticipant:
		return s.of
	}
	return 0
}

// mayFind is false if the firm of a sweep has no order that the sweep could mean in an instrument,
// or with instrument 0 anywhere. It looks only at counts.
func (m *Market) mayFind(s *sweep, instrument uint16) bool {
	return m.mayFindOn(s, instrument, Buy) || m.mayFindOn(s, instrument, Sell)
}

func (m *Market) mayFindOn(s *sweep, instrument uint16, side Side) bool {
	switch firm := m.firmOf(s); {
	case firm == 0:
		return true
	case s.whose == ofSession && m.sessions.All[s.of].OpenOrders == 0, s.flags&OneSide != 0 && s.side != side:
		return false
	case instrument == 0:
		return m.ledger.accounts[firm].orders != 0
	default:
		return (s.instrument == 0 || s.instrument == instrument) &&
			m.venue.of[instrument].positions.Get(firm).Open[side] != 0
	}
}

// skipOthers takes a pass to the end of its ladder if that has only other firms' orders left. It
// returns false if the pass has nothing left to find at all.
func (m *Market) skipOthers(k int) (goesOn bool) {
	p := &m.sweeps.passes[k]
	for i := range m.sweeps.asked {
		s := &m.sweeps.asked[i]
		if int(s.pass) != k+1 || !m.mayFind(s, s.instrument) {
			continue
		}
		goesOn = true
		if p.next == 0 || p.ladder >= levels.Paused || m.mayFindOn(s, p.instrument, Side(p.ladder&1)) {
			return true
		}
	}
	p.next = 0
	return goesOn
}

// sweepOf returns the first sweep of a pass that means an order, nil if none does; of pass 0: of
// all.
func (m *Market) sweepOf(slot uint32, pass uint8) *sweep {
	for i := range m.sweeps.asked {
		if s := &m.sweeps.asked[i]; (pass == 0 || s.pass == pass) && m.means(s, slot) {
			return s
		}
	}
	return nil
}
