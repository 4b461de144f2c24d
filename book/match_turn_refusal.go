package book

import (
	"slices"

	"exchange/internal/planted"
)

// This file answers waiting requests before their turns: past a firm's share, at a reset of a
// session's numbers, and for a sweep.

// refuseToWait deals with a request that is past its participant's share of the waiting requests,
// and reports whether it is answered. If it would wait for other requests about its order, those
// are refused, so that its own answer is true.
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
		m.instead(c.Kind).Reason = ShareOfWaitingFull
	}
	return false
}

// refuseChain answers all waiting requests about an order now.
func (m *Market) refuseChain(chain uint64, why Reason) {
	for _, r := range slices.Clone(m.waiting.byChain[chain]) {
		m.refuseWaiting(r, why)
	}
}

// refuseWaiting answers a waiting request now. What can only lower an order is executed.
func (m *Market) refuseWaiting(r *waitingRequest, why Reason) {
	if r.givesID() {
		r.Reason = why
	}
	m.execute(r, false)
}

// refuseSession answers all waiting requests of a session now, because none may be executed after
// the session's numbers are reset.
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

// acceptSwept has the waiting orders that a sweep means accepted, so that the sweep ends them. The
// sweeps of a phase or of the day need not: such an order is rejected at its turn.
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
			if r.givesID() && m.meansWaiting(s, r) {
				meant = append(meant, r)
			}
		}
	}
	for _, r := range meant {
		switch {
		case m.waiting.named(r.Session, &r.ClientID) != r: // it was refused with its chain
		case r.Kind == Enter:
			m.execute(r, true)
		default:
			m.refuseChain(r.chain, s.why)
		}
	}
}

// meansWaiting is means for an order that waits for its turn. It is also true for a Replace that
// would move an order into the account that the sweep empties.
func (m *Market) meansWaiting(s *sweep, r *waitingRequest) bool {
	var o order
	o.Kind, o.Name = r.kind(), *r.ClientID.raw()
	o.Instrument = m.ref.Current(r.instrument)
	if r.Kind == Replace && s.only != onlyAccount || !m.selects(s, &o) {
		return false
	}
	return s.only != onlyAccount || r.Conditions&Described != 0 && hasAccount(m.details.fields(r.details), &s.pattern)
}
