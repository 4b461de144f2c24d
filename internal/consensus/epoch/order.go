package epoch

import "exchange/consensus"

// operatorRequest is an operator's request to continue the cluster from this member's journal, or
// to replace the voters (a takeover). It is valid only for one outage, and only while the members
// are as the operator saw them.
type operatorRequest struct {
	until int // the tick at which the request expires
	// seen is true for each member that answered when the request was made, and has answered ever
	// since.
	seen map[int]bool
	// For a takeover, voters are the new voters, and survivors are the members whose journals are
	// compared. Otherwise both are empty.
	voters, survivors consensus.Seats
	// earlier is true for each member whose last answer came before the takeover request. Such a
	// member may have stopped since, so that answer is no reason to end the request. But it may
	// also still be running, so the takeover waits until it answers again or times out.
	earlier map[int]bool
}

// Continue passes an operator's request to the member: the cluster is to continue from this
// member's journal. Entries that only other members have are given up. The request ends when an
// epoch begins, or when the cluster turns out to be running. Until the next epoch's starting point
// is chosen, it also ends after two minutes, or when a member that was down returns with more
// entries.
func (m *Member) Continue() {
	m.request = &operatorRequest{until: m.tick + requestTimeout, seen: map[int]bool{}}
	for id, p := range m.peers {
		m.request.seen[id] = m.tick-p.at <= fresh
	}
	m.standAt = m.tick
	m.ballot = 0
	m.leave = m.runs && !m.lives
}

// Ordered reports whether this member has a pending request from Continue or TakeOver.
func (m *Member) Ordered() bool { return m.request != nil }

// checkRequest ends the operator's request if it has expired, or if the situation has changed since
// it was made.
func (m *Member) checkRequest() {
	if m.request == nil {
		return
	}
	own := m.Info()
	ends := own.Lives || m.tick >= m.request.until && m.chosen == nil
	ends = ends || m.takesOver() && m.chosen == nil && !m.requestWaits() && m.oldVotersAnswer()
	for id, p := range m.peers {
		if m.tick-p.at > fresh {
			m.request.seen[id] = false
			continue
		}
		if m.request.earlier[id] {
			continue
		}
		ends = ends || p.Lives || !m.request.seen[id] && !m.request.survivors.Has(id) && m.chosen == nil && p.ahead(&own)
	}
	if ends {
		m.request, m.ballot, m.chosen = nil, 0, nil
	}
}

// acceptedOperatorsBase reports whether this member has accepted a proposal for the next epoch
// whose starting position an operator chose. A majority may already have accepted that proposal
// without any member knowing it. So any majority of members with journals may complete the
// agreement, without a new request from the operator.
func (m *Member) acceptedOperatorsBase() bool {
	r := &m.record
	return r.Accepted != 0 && r.Begun.Number > 0 && r.History != r.Begun.History
}
