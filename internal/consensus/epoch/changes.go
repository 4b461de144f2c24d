package epoch

import (
	"slices"

	"exchange/consensus"
)

// A Paxos round on the next epoch needs promises from a majority of the voters. But after a change
// of members, journals may end with different sets of voters. The set that counts is the one at the
// end of the longest journal among the members that have promised. After a change, non-voters
// promise too. A non-voter may have the only copy of a change, or may not know yet that it has
// become a voter.
//
// This is safe because a leader proposes a change only when a majority of the voters has synced the
// previous change. Suppose that a majority of some set of voters has promised, and that none of
// their journals has the next change. Then no change after that next one exists. So the sets of
// voters that the coordinators of two rounds use differ by at most one member, and their majorities
// overlap (consensus/model/restart.pml).

// List names the voters at the end of a journal.
type List struct {
	Version uint64 // 0 if the journal contains no change of members
	Seats   consensus.Seats
	// Founded is the id (Origin.Founded) of the cluster that made the change, or 0 if that is not
	// known. A cluster that was founded from a backup ignores the backup's list, and begins with
	// the members in its configuration.
	Founded uint64
	// TookOver identifies the last takeover before the change. It is the TakeOver.At of the epoch
	// in which the change was made.
	TookOver uint64
}

// Holds reports whether this list determines the voters in the given epoch. It does not if another
// cluster has made the list, if the list comes from no change of members (Version 0), or if no
// epoch has begun.
func (l List) Holds(in Epoch) bool {
	return l.Version > 0 && in.Number > 0 && !in.another(Origin{Founded: l.Founded})
}

// SetList tells the member who the voters are at the end of the journal. The replica calls it
// together with each call of Member.Stored and Member.Left.
func (m *Member) SetList(l List) { m.list = l }

// SetPeers records that the cluster has had a change of members, and sets the ids to which this
// member sends messages. Majorities are not computed from these ids, but from the lists of voters
// in the journals.
func (m *Member) SetPeers(ids []int) {
	m.cfg.Members = slices.Sorted(slices.Values(ids))
	m.cfg.NonVoters = nil
	m.changed = true
	clear(m.nonVoters)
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

// votersOf returns the voters at the end of the longest journal among the given members. If the
// members have never changed, or no epoch has begun, it returns the result of ownVoters.
func (m *Member) votersOf(members map[int]Message) consensus.Seats {
	own, _ := m.ownVoters()
	if !m.changed || m.record.Begun.Number == 0 {
		return own
	}
	furthest := Info{Seats: own}
	// Iterate in a fixed order, so that journals of equal length always give the same result.
	for _, id := range m.cfg.Members {
		if i := members[id].Info; i.Counts && (!furthest.Counts || i.ahead(&furthest)) {
			furthest = i
		}
	}
	return furthest.Seats
}

// presentVoters returns the voters at the end of the longest journal among all members that answer.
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

// livingVoters returns the voters of a cluster that is running, with a leader and a majority. It
// starts from the voters at the end of the longest journal, but prefers a newer list that a member
// of the running cluster reports. Members without journals may have made changes that no journal
// contains.
func (m *Member) livingVoters() consensus.Seats {
	voters := m.presentVoters()
	_, newest := m.ownVoters()
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Counts {
			newest = max(newest, p.List)
		}
	}
	for _, p := range m.peers {
		if m.tick-p.at <= fresh && p.Lives && p.List > newest {
			voters, newest = p.Seats, p.List
		}
	}
	return voters
}

// takesPart reports whether this member may take part in the Paxos agreement on the next epoch.
func (m *Member) takesPart() bool {
	if m.changed {
		return m.record.Begun.Number > 0 || m.votes()
	}
	_, list := m.ownVoters()
	// If the journal has a change of members, the configured ids may be out of date. So take no
	// part until the replica has called SetPeers.
	return m.votes() && list == 0
}

// understands reports whether this member and the sender of i count majorities in the same way. If
// this member has seen no change of members, the sender must not have seen one either. Otherwise a
// sender without a journal, which sends no Info.Version, must have seen one too.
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
