package epoch

import (
	"slices"

	"exchange/consensus"
	"exchange/internal/planted"
)

// After a change of members, journals may end with different voters. Among the promises, the
// journal that goes furthest says whose promises are needed. Every member promises, also one
// without a vote: it may have the only copy of a change, or not know of its own seat.
//
// That is safe because a leader proposes a change only when a majority of the voters has synced the
// change before it. So if a majority of some voters has promised, and none of their journals has
// the next change, there is no change after that one. Two coordinators then count voters that
// differ by one seat at most, and their majorities overlap (consensus/model/restart.pml).

// List says who votes at the end of a journal.
type List struct {
	Version uint64 // 0: the journal has no change of members
	Seats   consensus.Seats
	// Founded is that of the cluster that made the change; 0: not known. A cluster that was founded
	// from a backup begins with the members of its configuration.
	Founded uint64
	// TookOver is the TakeOver.At of the epoch in which the change was made.
	TookOver uint64
}

// Holds tells whether the list counts in an epoch.
func (l List) Holds(in Epoch) bool {
	return l.Version > 0 && in.Number > 0 && !in.another(Origin{Founded: l.Founded})
}

// SetList says who votes at the end of the journal. The host calls it with each Stored and Left.
func (m *Member) SetList(l List) { m.list = l }

// SetPeers says that the members have changed, and which ones to talk to. No majority depends on
// them.
func (m *Member) SetPeers(ids []int) {
	m.cfg.Members, m.cfg.NonVoters, m.changed = slices.Sorted(slices.Values(ids)), nil, true
	clear(m.guests)
	clear(m.successors)
	for id := range m.peers {
		if !slices.Contains(ids, id) {
			delete(m.peers, id)
		}
	}
}

// ownVoters returns the voters at the end of this member's journal, and their List.Version.
func (m *Member) ownVoters() (consensus.Seats, uint64) {
	t := m.record.Begun.TakeOver
	if m.list.Holds(m.record.Begun) && !m.lost && m.list.TookOver >= t.At {
		return m.list.Seats, m.list.Version
	}
	if t.At != 0 {
		return t.Voters, t.List
	}
	return m.seats, 0
}

// votersOf returns the voters at the end of the journal that goes furthest.
func (m *Member) votersOf(members map[int]Message) consensus.Seats {
	own, _ := m.ownVoters()
	if !m.changed || m.record.Begun.Number == 0 || planted.Bug("a restart counts the voters of the own journal") {
		return own
	}
	furthest := Info{Seats: own}
	for _, id := range m.cfg.Members { // in order, so that equal journals always give the same
		if i := members[id].Info; i.Counts && (!furthest.Counts || i.ahead(&furthest)) {
			furthest = i
		}
	}
	return furthest.Seats
}

// presentVoters is votersOf all members that answer.
func (m *Member) presentVoters() consensus.Seats {
	if !m.changed {
		return m.votersOf(nil)
	}
	all := map[int]Message{m.cfg.ID: {Info: m.info()}}
	for id, p := range m.peers {
		if m.tick-p.at <= fresh {
			all[id] = Message{Info: p.Info}
		}
	}
	return m.votersOf(all)
}

// livingVoters returns the voters of a cluster that lives. Members without journals may have made
// changes that no journal has.
func (m *Member) livingVoters() consensus.Seats {
	voters := m.presentVoters()
	_, newest := m.ownVoters()
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Counts {
			newest = max(newest, p.List)
		}
	}
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Lives && p.List > newest && !planted.Bug("only journals name the voters") {
			voters, newest = p.Seats, p.List
		}
	}
	return voters
}

// takesPart tells whether this member promises, accepts and coordinates.
func (m *Member) takesPart() bool {
	if m.changed {
		return m.record.Begun.Number > 0 || m.votes()
	}
	_, list := m.ownVoters()
	return m.votes() && list == 0 // SetPeers is about to be called
}

// understands tells whether both this member and the sender know of changes, or neither has seen
// one. An earlier program counts the members of its configuration.
func (m *Member) understands(i *Info) bool {
	if m.changed {
		return i.Version >= version || i.List > 0
	}
	return i.List == 0
}

func majorityOf(voters, ids consensus.Seats) bool { return (voters & ids).Count() >= voters.Majority() }

func idsOf[T any](members map[int]T) (ids consensus.Seats) {
	for id := range members {
		ids = ids.With(id)
	}
	return ids
}
