package epoch

import "time"

// This file determines which of two epochs is the later one. See "Histories" in the package
// comment.

// When an operator forces the cluster to continue, a new history begins. Applications derive their
// session ids from the time of that beginning. So each history must begin later than the previous
// one, whatever the clocks say. It is later by at least historyStep.
//
// The time also carries a tag: it is a multiple of historyStep plus historyTag. A stored history
// lacks the tag if a member with protocol version 0 took part when it began (see Epoch.Memory).
const (
	historyStep = uint64(time.Millisecond)
	historyTag  = 1
)

// Tagged reports whether the history is marked as begun without any member of protocol version 0.
// The mark is a tag in the low digits of the time o.History (see historyTag). A member with version
// 0 sets no tag, but one time in a million its clock gives a tagged time by chance.
func (o Origin) Tagged() bool { return o.History%historyStep == historyTag }

// after reports whether e is later than another epoch of the same cluster. If an operator has
// forced the cluster to continue between the two, their History differs and decides. Otherwise
// their epoch numbers decide.
func (e Epoch) after(other Epoch) bool {
	if e.History != other.History && e.Number > 0 && other.Number > 0 {
		return e.History > other.History
	}
	return e.Number > other.Number
}

// Memory returns a value that identifies the epoch to the transport. Replicas connect only if they
// have the same value. An epoch number may be used again after an operator has forced the cluster
// to continue, so the value includes e.History. But members with protocol version 0 use only the
// epoch number. So the value is just that number if such a member may have taken part when the
// history began (see Tagged).
func (e Epoch) Memory() uint64 {
	if !e.Tagged() {
		return e.Number
	}
	return e.History + e.Number
}

// nextHistory returns the start time (Origin.History) of a new history, such as one that an
// operator forces. The result is about the current time, but always later than the start of this
// member's history and of each history in the given Paxos promises.
func (m *Member) nextHistory(promises map[int]Message) uint64 {
	latest := m.record.Begun.History
	for _, p := range promises {
		latest = max(latest, p.History)
	}
	return max(m.now, latest+historyStep)/historyStep*historyStep + historyTag
}

// forked reports whether the sender of i and this member have both continued the cluster, each
// without knowing of the other. If so, neither journal may replace the other.
func (m *Member) forked(i *Info) bool {
	own, other := m.record.Begun, i.Begun
	switch {
	case own.Number == 0 || other.Number == 0:
		return false
	case own.History < other.History:
		return m.record.Since > other.History
	case own.History > other.History:
		return i.Since > own.History
	case own.Number == other.Number:
		return own.Base != other.Base
	// The two epochs belong to one history. The members have forked if the earlier epoch has
	// acknowledged (released) an entry to clients that lies after the position at which the later
	// epoch begins.
	case own.Number < other.Number:
		return max(m.record.Released, m.released) > other.Base.Index
	}
	return i.Released > own.Base.Index
}

// compareHistories compares the sender's epoch with this member's. It adopts a later epoch of the
// same cluster, unless this member still runs with a leader and a majority, or its journal
// conflicts with that epoch. It returns false if the two members cannot work together at present.
func (m *Member) compareHistories(in *Message) bool {
	i, own, living := &in.Info, m.record.Begun, m.runs && m.lives
	// An epoch that began without journals, or before clusters had ids, has no origin.
	if i.Begun.Founded == 0 && i.Begun.Number > 0 {
		i.Begun.Origin = own.Origin
	}
	if i.Begun.another(own.Origin) {
		if !m.meetCluster(in) {
			return false
		}
	} else if m.forked(i) {
		// The cluster has split into two rival groups. A group with a leader and a majority wins,
		// even against one that began later, because a clock may have been wrong. If neither group
		// has a leader and a majority, the later one wins.
		if living || !i.Lives && i.Begun.History <= own.History {
			return false
		}
		if m.record.Log > 0 {
			m.astray, m.leave = true, m.runs
			return false
		}
		m.forget()
	}
	if i.Begun.after(m.record.Begun) {
		if living {
			// Stay in the current epoch, which has a leader and a majority. If the other members
			// have really left it, it will soon lose that majority.
			return false
		}
		m.learn(i.Begun)
	}
	return i.Begun.Number == 0 || i.Begun.History == m.record.Begun.History
}

// forget resets the member's stored Record, as if its directory had never taken part in a cluster.
func (m *Member) forget() {
	m.record = Record{Fresh: true, Broken: m.record.Broken, Fetched: m.record.Fetched}
	m.record.makeMaps()
	m.highest, m.released = 0, 0
	m.save = true
	clear(m.peers)
}

// learn records that the later epoch e has begun. If this member accepted the position at which e
// begins (e.Base), its journal belongs to e from then on.
func (m *Member) learn(e Epoch) {
	r := &m.record
	accepted := e.Number == r.Begun.Number+1 && r.Accepted != 0 && r.Value == e.Base && r.History == e.History &&
		!e.another(r.Origin) && !r.Stale && !m.lost
	if r.Begun.Number == 0 && !accepted {
		m.forget() // any promises were for a cluster that never began
	}
	if e.History != r.Begun.History {
		// A new history has begun since this journal's epoch, for example because an operator
		// forced the cluster to continue. Epoch numbers may then be used again. So lower the
		// journal's epoch number, to make it count as older than the new history's epochs.
		r.Log, r.Entered, r.Since = min(r.Log, 1), 0, 0
		clear(r.Logs)
	}
	if accepted {
		r.Yields = nil
	} else if e.TakeOver.At > r.Begun.TakeOver.At && r.Begun.Number > 0 {
		r.yieldTo(e.TakeOver)
	}
	if accepted {
		r.Log, r.Broken = e.Number, false
		r.Policy, r.Logged = 0, false
		if m.last != e.Base {
			r.Ends = &e.Base
		}
	}
	r.Begun = e
	r.Promised = 0
	r.Released, m.released = 0, 0
	r.acceptNone()
	clear(r.Stored)
	m.save = true
	m.ballot, m.chosen, m.wants, m.request, m.start = 0, nil, nil, nil, nil
	m.standAt = m.tick + searchTimeout
	m.ballots = 0
	if m.runs {
		m.leave = true // the cluster has left the epoch that this replica runs in
	}
}
