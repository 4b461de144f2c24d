package book

import "exchange/book/internal/clientid"

// massCancel executes a MassCancel command. It checks the request, and starts to cancel the
// selected orders in batches (order_sweep.go). After the last batch, the session gets an answer
// with the count of cancelled orders. A command without a session goes to exchangeCancels instead.
func (m *Market) massCancel() {
	c := m.cmd
	if c.Session == 0 {
		m.exchangeCancels()
		return
	}
	if !m.accept() {
		return
	}
	request := m.ids.Look(c.Session, c.ClientID.raw())
	if c.Flags&PossResend != 0 && m.reportAgain(request.State != clientid.NeverSeen) {
		return
	}
	why := c.Reason
	switch {
	case why != NoReason:
	case request.State != clientid.NeverSeen:
		why = DuplicateClientID
	case int(c.Instrument) >= len(m.ref.Instruments):
		why = UnknownInstrument
	case c.Code != CancelOfSession && c.Code != CancelOfParticipant, c.Side > Sell:
		why = UnsupportedOrder
	case m.refusesMassCancel(c.Session):
		why = TooManyMassCancels
	}
	kept := m.remember(request, 0)
	s := sweep{whose: ofSession, of: c.Session, why: UserRequest,
		instrument: c.Instrument, side: c.Side, flags: c.Flags & OneSide,
		session: c.Session, code: c.Code, inSeq: c.InSeq, id: c.ClientID, details: m.requestDetails()}
	if m.cmd.selectsAccount(m.version) {
		s.only, s.pattern = onlyAccount, textOnly(&c.OrigID)
	}
	if why != NoReason {
		e := m.answerSweep(&s, why)
		if kept {
			m.keepReport(e)
		}
		return
	}
	if c.Code == CancelOfParticipant {
		s.whose, s.of = ofParticipant, m.sessions.All[c.Session].Participant
	}
	m.sweep(s)
}

// refusesMassCancel reports whether the command, a session's mass cancel, must be rejected. That is
// so if the firm floods the market with mass cancels.
//
// An auction and the end of the day wait for mass cancels. A firm could delay them for ever with
// mass cancels that search many of its orders and cancel none, such as those for an unused account.
// So such a search is rejected while the day ends, or if the firm has already delayed an auction.
func (m *Market) refusesMassCancel(session uint16) bool {
	delaysAuction := m.delaysAuction(m.sessions.All[session].Participant)
	dayEnds := m.phase == EndOfMarketHours || m.phase == EndOfSystemHours || m.day.next != ClientID{}
	if !m.version.walksOwnOrders() {
		return m.sweeps.countOf(session) >= sweepsPerSession || delaysAuction ||
			m.version.refusesMassCancelAtDayEnd() && dayEnds && m.Resting() > pieceSteps
	}
	c := m.cmd
	filters := c.OrigID != ClientID{} || c.Flags&OneSide != 0 || c.Protocol == OUCH && c.saysOverOUCH(SaidGroup) ||
		c.Kind == MassQuote
	searches := filters && m.accountOf(session).orders > pieceSteps
	if open, ofCustomer := m.CustomerCost(c); ofCustomer {
		searches = (c.Instrument != 0 || c.Flags&OneSide != 0) && open > pieceSteps
	}
	return m.floods(session, c.Instrument) || searches && (delaysAuction || dayEnds)
}

// exchangeCancels executes a MassCancel that comes from the exchange itself, and not from a
// session. It cancels the orders of the participant that OrigID names, or of all participants if
// OrigID is empty. No MassCancelled answer is sent.
func (m *Market) exchangeCancels() {
	c := m.cmd
	participant, known := m.ParticipantByName(c.OrigID.Text())
	everybody := c.OrigID == ClientID{}
	if c.Code != CancelOfParticipant || c.Side > Sell || int(c.Instrument) >= len(m.ref.Instruments) ||
		!known && !everybody {
		return
	}
	s := sweep{whose: ofParticipant, of: participant, why: NotAuthorized,
		instrument: c.Instrument, side: c.Side, flags: c.Flags & OneSide}
	if m.version.namesExchangeCancels() {
		s.why = CancelledByExchange
	}
	if everybody {
		s.whose = ofAll
	}
	m.sweep(s)
}

// keepReport stores the answer to a mass cancel, from cluster version 6 on, so that a resent
// request can get the same answer. The answer is stored like the final state of an order, in an
// Outcome whose Number is 0.
func (m *Market) keepReport(e *Event) {
	if m.version.repeatsMassCancelReport() {
		m.ids.KeepReport(e.Session, e.ClientID.raw(), e.massCancelOutcome())
	}
}

// reportAgain handles a resent mass cancel, and reports whether its client order id belongs to an
// earlier mass cancel. If the earlier mass cancel has finished, reportAgain repeats its answer. If
// it is still in progress, reportAgain sends nothing, because the answer follows when it finishes.
// Before cluster version 6, the result is always false.
func (m *Market) reportAgain(usedToday bool) bool {
	c := m.cmd
	for s := range m.sweeps.all {
		if usedToday && s.session == c.Session && s.id == c.ClientID {
			return m.version.repeatsMassCancelReport()
		}
	}
	_, r := m.ids.Lead(c.Session, c.ClientID.raw())
	if !usedToday {
		r = m.pastMassCancel()
	}
	r = m.version.ownOutcome(c.Session, r)
	if r == nil || r.Number != 0 {
		return false
	}
	e := m.event(MassCancelled)
	e.InSeq, e.ClientID = c.InSeq, c.ClientID
	e.setMassCancelAnswer(repeatedMassCancel(r))
	m.describeAnswer(e)
	m.send(e, c.Session)
	return true
}
