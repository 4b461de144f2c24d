package book

// massCancel ends all orders that the command means, instrument by instrument, and answers with
// their number.
func (m *Market) massCancel() {
	c := m.cmd
	if c.Session == 0 {
		m.exchangeCancels()
		return
	}
	if !m.accept() {
		return
	}
	request := m.look(&c.ClientID)
	if request.state != neverSeen && c.Flags&PossResend != 0 && m.reportAgain() {
		return
	}
	why := c.Reason
	switch {
	case why != NoReason:
	case request.state != neverSeen:
		why = DuplicateClientID
	case int(c.Instrument) >= len(m.books):
		why = UnknownInstrument
	case c.Code != 'S' && c.Code != 'P', c.Side > Sell:
		why = UnsupportedOrder
	case m.sweepsOf(c.Session) >= sweepsPerSession:
		why = TooManyMassCancels
	}
	kept := m.remember(request, 0)
	s := sweep{whose: ofSession, of: c.Session, why: UserRequest, instrument: c.Instrument, side: c.Side, flags: c.Flags & OneSide,
		session: c.Session, code: c.Code, inSeq: c.InSeq, id: c.ClientID}
	if why != NoReason {
		e := m.answerSweep(&s, why)
		if kept {
			m.keepReport(e)
		}
		return
	}
	if c.Code == 'P' {
		s.whose, s.of = ofParticipant, m.sessions[c.Session].Participant
	}
	m.sweep(s)
}

// exchangeCancels is a MassCancel of the exchange itself: of a participant's orders, or of
// everybody's. It answers nobody.
func (m *Market) exchangeCancels() {
	c := m.cmd
	participant, known := m.ParticipantByName(text(&c.OrigID))
	everybody := c.OrigID == ClientID{}
	if c.Code != 'P' || c.Side > Sell || int(c.Instrument) >= len(m.books) || !known && !everybody {
		return
	}
	s := sweep{whose: ofParticipant, of: participant, why: NotAuthorized, instrument: c.Instrument, side: c.Side, flags: c.Flags & OneSide}
	if everybody {
		s.whose = ofAll
	}
	m.sweep(s)
}

// keepReport keeps the answer to a mass cancel, for when the request is sent again: among the
// outcomes of orders, as one without a number.
func (m *Market) keepReport(e *Event) {
	number := m.ids.number(makeKey(e.Session, &e.ClientID))
	if m.day.behaviour < answersBehaviour || number == 0 { // or there was no room for the id
		return
	}
	t := &m.outcomes
	t.count++
	m.ids.leads[number].order = uint32(t.count) | ended
	t.list[t.count] = outcome{id: e.Index, notional: e.Qty, why: e.Reason, kinds: orderKinds(e.Session) |
		orderKinds(e.Instrument)<<16 | orderKinds(e.Side)<<32 | orderKinds(e.Code)<<40 | orderKinds(e.Flags)<<48}
}

// reportAgain answers a mass cancel that was sent again as it was answered before; one that is
// under way is answered when it is done. It tells whether the id is that of a mass cancel.
func (m *Market) reportAgain() bool {
	c := m.cmd
	for i := range m.sweeps.asked {
		if s := &m.sweeps.asked[i]; s.session == c.Session && s.id == c.ClientID {
			return m.day.behaviour >= answersBehaviour
		}
	}
	_, r := m.lead(makeKey(c.Session, &c.ClientID))
	if r == nil || r.number != 0 {
		return false
	}
	e := m.event(MassCancelled)
	e.OrderID, e.Qty, e.Reason, e.InSeq, e.ClientID = r.id, r.notional, r.why, c.InSeq, c.ClientID
	e.Instrument, e.Side, e.Code, e.Flags = uint16(r.kinds>>16), Side(r.kinds>>32), byte(r.kinds>>40), uint8(r.kinds>>48)
	m.send(e, c.Session)
	return true
}
