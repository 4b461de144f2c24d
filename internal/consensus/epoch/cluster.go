package epoch

import "exchange/consensus"

// This file determines which cluster a member belongs to. See "Clusters" in the package comment.

// awaitCalls is how many ticks a member waits after its start before it may conclude that its
// cluster has been replaced, because another cluster answers at the voters' addresses. Its own
// cluster may have moved to other addresses, and needs that time to contact it.
const awaitCalls = 60

// MayFound sets the cluster id that this member uses if it begins (founds) a new cluster. With 0,
// the member takes no part in founding a cluster. If MayFound is never called, the current time is
// used as the id.
func (m *Member) MayFound(number uint64) { m.founds, m.foundingForbidden = number, number == 0 }

// Begun returns the latest epoch that is known to have begun.
func (m *Member) Begun() Epoch { return m.record.Begun }

// barred reports whether this member must not help to begin the next epoch. That is so if the epoch
// would begin a new cluster after a call of MayFound(0). It is also so if the member has missed a
// takeover, in which an operator replaced the voters.
func (m *Member) barred() bool {
	return m.foundingForbidden && m.record.Begun.Number == 0 || m.missedTakeOver()
}

// Identify stores the cluster id in this member's record of the latest epoch, if that epoch began
// without an id. It does nothing if number is 0, which means that the caller knows no id.
func (m *Member) Identify(number uint64) {
	r := &m.record
	if r.Begun.Number > 0 && r.Begun.Founded == 0 && number != 0 {
		r.Begun.Founded = number
		m.save = true
	}
}

// HasJournal reports whether this member has a usable journal that is, or once was, part of its
// cluster's history.
func (m *Member) HasJournal() bool { return m.record.Log > 0 && !m.lost }

// meetCluster handles a message from a member of another cluster. It returns true if this member
// has moved to that cluster.
func (m *Member) meetCluster(in *Message) bool {
	i := &in.Info
	// m.lost means that no state can be restored from this member's journal. The journal may still
	// be repaired, so the member gives it up only at an operator's request (in.Forced).
	givenUp := m.lost && in.Forced
	m.strangers[in.From] = (peer{*i, m.tick})
	if m.record.Log == 0 || givenUp {
		// This member has no journal, or gives it up at an operator's request. So it may join the
		// sender's cluster, unless its own cluster is still active.
		goesOver := (i.Lives || in.Forced) && !m.runs && m.start == nil && m.record.Accepted == 0 && !m.ownClusterLives()
		if goesOver {
			m.forget()
		}
		return goesOver
	}
	// This member has a journal, so it cannot join the other cluster. Check whether a majority of
	// its voters has begun that cluster without it. Only answers to this member's own requests
	// (Tell) count. An incoming request proves nothing, because any cluster may have this member's
	// address by mistake.
	if in.Kind == Tell {
		m.successors[in.From] = peer{*i, m.tick}
	}
	var same consensus.Seats
	for id, p := range m.successors {
		if m.tick-p.at <= 2*calm && p.Begun.Founded == i.Begun.Founded && p.Log > 0 {
			same = same.With(id)
		}
	}
	m.astray = m.astray || !m.runs && m.tick >= awaitCalls && !m.ownClusterLives() && majorityOf(m.presentVoters(), same)
	return false
}

func (m *Member) ownClusterLives() bool {
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Lives {
			return true
		}
	}
	return false
}
