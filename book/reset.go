package book

// noteReset is called before a session's numbers are reset.
func (m *Market) noteReset(number uint16) {
	if m.day.behaviour < secondDayBehaviour {
		return
	}
	m.keepReports()
	s, st := &m.sessions.All[number], &m.streams[number]
	st.waits, st.resetAt, st.refusedAt, st.doubted, st.refusal = true, m.counters.time, 0, 0, 0
	if s.NextIn > 1 { // otherwise the client may still have the numbers of an earlier stream
		st.oldFirst, st.oldLast = s.NextIn, 0
		st.expectOld(s.NextIn)
	}
}

// waitAgain ends the connection of a client with old numbers, and takes the stream back.
func (m *Market) waitAgain(number uint16, st *stream) {
	m.closeSession(number, NumbersWereReset, false)
	st.expectOld(st.doubted + 2) // behind its Logon and its Logout
	st.waits, st.refusedAt, st.doubted, st.refusal = true, m.counters.time, 0, 0
	m.sessions.All[number].NextOut = 1
}

// keepReports goes through the command's events that it has not seen yet. It is called when they
// are complete, and before a session's connection or stream changes.
func (m *Market) keepReports() {
	if m.day.behaviour < secondDayBehaviour {
		return
	}
	for ; m.keptUpTo < len(m.out); m.keptUpTo++ {
		if e := &m.out[m.keptUpTo]; e.OutSeq != 0 && m.sessions.All[e.Session].IsWeb() {
			m.noteWebReport(e)
		} else if e.OutSeq != 0 {
			m.keepReportFor(&m.streams[e.Session], e)
		}
	}
}

// takeReceipt drops the reports that the command confirms. A report that was made before the
// connection and has not been asked for is missed.
func (m *Market) takeReceipt() {
	c, s := m.cmd, m.sessionOf()
	if m.day.behaviour < secondDayBehaviour || s == nil || s.Epoch != c.Epoch {
		return
	}
	m.keepReports()
	st, receipt := &m.streams[c.Session], c.receipt()
	for st.pending.len > 0 {
		r := st.pending.first()
		if r.delivery == madeWaiting || r.number > receipt.To {
			break
		}
		if r.delivery == madeAway && r.number < receipt.From {
			*m.reports.push(&st.missed) = *r
		}
		m.reports.pop(&st.pending)
	}
	if receipt.To >= st.lostUpTo {
		st.lost, st.lostUpTo = 0, 0
	}
}

// carryOver sends the missed reports in the stream that has begun, and returns how many.
func (m *Market) carryOver(number uint16) (count int) {
	st := &m.streams[number]
	if st.lost > 0 {
		e := m.event(ReportsLost)
		e.Session, e.Qty, e.InSeq = number, int64(st.lost), m.cmd.InSeq
		if st.lost, st.lostUpTo = 0, 0; m.sessions.All[number].IsFIX() {
			m.send(e, number)
		}
	}
	for ; st.missed.len > 0; m.reports.pop(&st.missed) {
		r := st.missed.first()
		if planted("reports made while away are forgotten") && r.delivery == madeAway {
			continue
		}
		o, e := r.Original(), m.vacant()
		*e = o
		e.Kind, e.Index, e.Time, e.Feed, e.FeedSeq = CarriedOver, m.counters.index, m.counters.time, 0, 0
		m.send(e, number)
		e.setOriginal(&o)
		if r.delivery == madeConnected || r.Index <= st.offered || r.Flags&PossResend != 0 {
			e.Flags |= PossResend
		}
		count++
	}
	return count
}

// dropUndelivered drops the reports of a number under which nobody can log on again.
func (m *Market) dropUndelivered(number uint16) {
	m.keepReports()
	for _, q := range [...]*reportQueue{&m.streams[number].missed, &m.streams[number].pending} {
		for q.len > 0 {
			m.reports.pop(q)
		}
	}
}

// NewHistory is the Code of the Tick that marks where a cluster continues from a backup. In the
// part of the log that was lost, clients may have got any report.
const NewHistory = 'H'
