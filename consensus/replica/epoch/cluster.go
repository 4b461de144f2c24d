package epoch

import (
	"exchange/consensus"
	"exchange/internal/planted"
)

// Which cluster a member belongs to: see "Clusters" in the package comment.

// awaitCalls is for how many ticks after its start a member does not give up for another cluster.
// Its own one may live at other addresses, and call it.
const awaitCalls = 60

// MayFound gives the number of a cluster that this member founds. With 0 it takes no part in
// founding one. A host that never calls it founds clusters with the time as their number.
func (m *Member) MayFound(number uint64) { m.founds, m.held = number, number == 0 }

// Begun returns the latest epoch that is known to have begun.
func (m *Member) Begun() Epoch { return m.record.Begun }

// barred tells whether the next epoch would be the first, and the host does not allow that, or
// would be one beside a takeover.
func (m *Member) barred() bool { return m.held && m.record.Begun.Number == 0 || m.missedTakeOver() }

// Identify gives its cluster's number to an epoch that began without one; 0: the host knows none.
func (m *Member) Identify(number uint64) {
	r := &m.record
	if r.Begun.Number > 0 && r.Begun.Founded == 0 && number != 0 {
		r.Begun.Founded, m.save = number, true
	}
}

// HasJournal tells whether this member's journal is part of its cluster's history, or was.
func (m *Member) HasJournal() bool { return m.record.Log > 0 && !m.lost }

// meetCluster takes a message from a member of another cluster. It returns true if this member has
// gone over to that cluster.
func (m *Member) meetCluster(in *Message) bool {
	i := &in.Info
	// A journal that leads to no state may still be repaired, so only an operator gives it up.
	givenUp := m.lost && in.Forced && !planted.Bug("a lost journal refuses an order")
	m.strangers[in.From] = (peer{*i, m.tick})
	if m.record.Log == 0 || givenUp {
		// It has nothing to lose. Its own cluster may be the one that was given up.
		goesOver := (i.Lives || in.Forced) && !m.runs && m.start == nil && m.record.Accepted == 0 && !m.ownClusterLives()
		if goesOver {
			m.forget()
		}
		return goesOver
	}
	// A call proves nothing: any cluster may have this member's address by mistake.
	if in.Kind == Tell {
		m.successors[in.From] = peer{*i, m.tick}
	}
	var same consensus.Seats
	for id, p := range m.successors {
		if m.tick-p.at <= 2*calm && p.Begun.Founded == i.Begun.Founded && p.Log > 0 {
			same = same.With(id)
		}
	}
	if planted.Bug("another cluster stops a replica") && i.Lives && !m.lives {
		m.astray, m.leave = true, m.runs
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
