package book

import (
	"slices"

	"exchange/internal/planted"
)

// This file answers requests that cannot wait for their turn in a busy instrument (match_turn.go).
// There are three causes: the firm has too many waiting requests, the session's sequence numbers
// are reset, or a sweep such as a mass cancel applies to the waiting order.

// refuseToWait handles a request whose participant already has too many waiting requests. It
// returns true if the request needs nothing more, and false if the caller must execute it, usually
// as a reject. If other requests about the same order are waiting, refuseToWait answers them first
// and then tries the request again. So the answer reflects the order's true state.
func (m *Market) refuseToWait(r *waitingRequest) (answered bool) {
	chain := r.chain
	if before := m.requestBefore(); before != nil {
		chain = before.chain
	}
	switch c := m.cmd; {
	case len(m.waiting.byChain[chain]) != 0:
		m.refuseChain(chain, ShareOfWaitingFull)
		return m.waitsForTurn()
	case c.Kind == Status:
	case c.Protocol == OUCH:
		m.refuseNumber(m.sessionOf(), ShareOfWaitingFull)
		return true
	default:
		m.copyCommandAs(c.Kind).Reason = ShareOfWaitingFull
	}
	return false
}

// refuseChain answers all waiting requests about one order at once, with refuseWaiting.
func (m *Market) refuseChain(chain uint64, why Reason) {
	for _, r := range slices.Clone(m.waiting.byChain[chain]) {
		m.refuseWaiting(r, why)
	}
}

// refuseWaiting answers a waiting request at once. It rejects a new order or a replacement with the
// given reason, unless that request has an empty or duplicate client order id. It executes any
// other request unchanged, such as a reduction.
func (m *Market) refuseWaiting(r *waitingRequest, why Reason) {
	if r.givesID() {
		r.Reason = why
	}
	m.execute(r, false)
}

// refuseSession answers all waiting requests of a session at once. No such request may be executed
// after the session's sequence numbers are reset.
func (m *Market) refuseSession(session uint16) {
	var requests []*waitingRequest
	for r := m.waiting.ofFirm[m.sessions.All[session].Participant].first; r != nil; r = r.links[ofFirm].behind {
		if r.Session == session {
			requests = append(requests, r)
		}
	}
	for _, r := range requests {
		m.refuseWaiting(r, ResetBeforeTurn)
	}
}

// acceptSwept accepts the waiting orders that a sweep selects, without matching them, so that the
// sweep can cancel them. Sweeps for a change of phase or for the end of the day do not need this,
// because such a waiting order is rejected when its turn comes.
func (m *Market) acceptSwept(s *sweep) {
	firms := m.waiting.ofFirm
	if s.whose > ofAll || planted.Bug("a waiting order outlives its mass cancel") {
		return
	} else if s.whose != ofAll {
		firms = firms[m.firmOf(s):][:1]
	}
	var meant []*waitingRequest
	for i := range firms {
		for r := firms[i].first; r != nil; r = r.links[ofFirm].behind {
			m.work.looked++
			if r.givesID() && m.selectsWaiting(s, r) {
				meant = append(meant, r)
			}
		}
	}
	for _, r := range meant {
		switch {
		case m.waiting.named(r.Session, &r.ClientID) != r: // refuseChain has already answered r
		case r.Kind == Enter:
			m.execute(r, true)
		default:
			m.refuseChain(r.chain, s.why)
		}
	}
}

// selectsWaiting reports whether a sweep selects the order of a waiting Enter. It is also true for
// a waiting Replace that would move its order into the account whose orders the sweep cancels.
func (m *Market) selectsWaiting(s *sweep, r *waitingRequest) bool {
	var o order
	o.Kind, o.Name = r.kind(), *r.ClientID.raw()
	o.Instrument = m.ref.Current(r.instrument)
	if r.Kind == Replace && s.only != onlyAccount || !m.selects(s, &o) {
		return false
	}
	return s.only != onlyAccount || r.Conditions&Described != 0 && hasAccount(m.details.fields(r.details), &s.pattern)
}
