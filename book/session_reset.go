package book

// This file connects sessions and their reports with delivery (session_delivery.go).

// noteReset is called before a session's sequence numbers are reset.
func (m *Market) noteReset(number uint16) {
	if m.waiting.ofSession[number] != 0 {
		m.refuseSession(number)
	}
	if m.rules.carriesReportsOver() {
		m.keepReports()
		m.delivery.periods[number].reset(m.sessions.All[number].NextIn, m.counters.time)
	}
}

// waitAgain ends the connection of a client with old numbers, and takes the period back.
func (m *Market) waitAgain(number uint16, st *period) {
	m.closeSession(number, NumbersWereReset, false)
	st.waitAgain(m.counters.time)
	m.sessions.All[number].NextOut = 1
}

// keepReports goes through the command's events that it has not seen yet. It is called when they
// are complete, and before a session's connection or period changes.
func (m *Market) keepReports() {
	if !m.rules.carriesReportsOver() {
		return
	}
	for m.keptUpTo < len(m.out) {
		e := &m.out[m.keptUpTo]
		m.keptUpTo++
		if e.OutSeq == 0 {
			continue
		}
		switch s := &m.sessions.All[e.Session]; {
		case !s.IsWeb():
			m.delivery.keep(e, s.Connected, len(m.sessions.All))
		case changesBlotter(e.Kind):
			m.blotters.note(e, m.cmd, m.ref.units(e.Instrument))
		}
	}
}

// takeReceipt drops the reports that the command confirms.
func (m *Market) takeReceipt() {
	c, s := m.cmd, m.sessionOf()
	if !m.rules.carriesReportsOver() || s == nil || s.Epoch != c.Epoch {
		return
	}
	m.keepReports()
	m.delivery.confirm(c.Session, c.receipt())
}

// carryOver sends the missed reports in the sequence period that has begun, and returns how many.
func (m *Market) carryOver(number uint16) (count int) {
	if lost := m.delivery.periods[number].takeLost(); lost > 0 {
		e := m.event(ReportsLost)
		e.Session, e.Qty, e.InSeq = number, int64(lost), m.cmd.InSeq
		if m.sessions.All[number].IsFIX() {
			m.send(e, number)
		}
	}
	for original, mayHave := range m.delivery.takeMissed(number) {
		e := m.nextEvent()
		*e = original
		e.Kind, e.Index, e.Time, e.Feed, e.FeedSeq = CarriedOver, m.counters.index, m.counters.time, 0, 0
		m.send(e, number)
		e.setOriginal(&original)
		if mayHave {
			e.Flags |= PossResend
		}
		count++
	}
	return count
}

// dropUndelivered drops the reports of a session under whose number nobody can log on again.
func (m *Market) dropUndelivered(number uint16) {
	m.keepReports()
	m.delivery.drop(number)
}

// NewHistory is the Code of the Tick that marks where a cluster continues from a backup. In the
// part of the log that was lost, clients may have got any report.
const NewHistory = 'H'
