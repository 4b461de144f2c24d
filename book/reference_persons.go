package book

// From rules 15 on, a participant's number stands for one person. A name that is added again gets a
// new number, as any new name does. The sessions, orders, trades, positions and the block of the
// removed person all belong to the old number, so the new person has none of them. The old number
// is then "replaced": no name leads to it.
//
// Money must stay within reach, so the name is refused while the removed person has a balance. With
// ParticipantChange.SameCustomer the removed person comes back under the old number.

// needsNumber reports whether the record adds a new person. last is the name's number, or 0.
func (r *ParticipantChange) needsNumber(m *Market, last uint16) bool {
	return last == 0 || m.rules.knowsPersons() && m.ref.Participants[last].Retired && !r.SameCustomer
}

// admissionReason returns the reject reason if the record's name cannot be added or changed.
func (r *ParticipantChange) admissionReason(m *Market) Reason {
	last := m.ref.LastParticipant(r.Name)
	switch {
	case r.SameCustomer && last == 0:
		return UnknownParticipant
	case !r.needsNumber(m, last):
		return NoReason
	case last != 0 && len(m.Balances(last)) > 0:
		return FundsLeft
	case m.NumParticipants() >= m.limits.Participants && m.unusedParticipant() == 0:
		return ParticipantsFull
	}
	return NoReason
}

// addPerson gives a name a new number. last is the name's number so far, or 0.
func (m *Market) addPerson(name ClientID, last uint16) (number uint16) {
	if last != 0 {
		m.replacePerson(last)
	}
	if m.ref.AddParticipant(name.raw(), 0) {
		number = uint16(m.NumParticipants())
	} else {
		number = m.unusedParticipant()
		m.disownSessions(number)
		m.ref.ReuseParticipant(number, name.raw())
		m.renewAccount(number)
		m.operations.unblock(number)
	}
	m.personAdded(number, name)
	return number
}

func (m *Market) personAdded(number uint16, name ClientID) {
	if m.rules.knowsPersons() {
		m.ref.Participants[number].Since = m.counters.index
	}
	m.event(ParticipantAdded).ClientID = name
}

// isForgotten reports whether a removed participant's number can go to a new person as far as its
// sessions go: the market has forgotten their client ids.
func (m *Market) isForgotten(participant uint16) bool {
	for _, number := range m.sessions.Of(participant) {
		e := &m.reference.sessions[number]
		if !m.rules.knowsPersons() || !e.closed || m.reference.days-e.day < daysRetired {
			return false
		}
	}
	return true
}

// disownSessions is called before a participant's number goes to a new person. Its old sessions
// stay with the number, so no name may lead to them, and nothing of theirs may be left to ask for.
func (m *Market) disownSessions(participant uint16) {
	for _, number := range m.sessions.Of(participant) {
		if name := m.sessions.All[number].Name; m.reference.named[name] == number {
			delete(m.reference.named, name)
		}
		m.reference.sessions[number].replaced = true
		m.dropUndelivered(number)
		m.capture.forget(number)
		m.blotters.clear(number)
	}
}

// replacePerson takes the name from a removed participant without balances, and drops the lists
// that a reader might find by that name.
func (m *Market) replacePerson(number uint16) {
	m.ref.Participants[number].Replaced = true
	m.ledger.rows.forget(number)
	for _, session := range m.sessions.Of(number) {
		if s := &m.sessions.All[session]; s.IsWeb() && s.OpenOrders == 0 {
			m.blotters.clear(session)
		}
	}
}
