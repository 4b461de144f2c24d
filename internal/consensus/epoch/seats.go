package epoch

import (
	"fmt"
	"slices"

	"exchange/consensus"
)

// A non-voter asks the voters which epoch is live, and joins that epoch as a learner. It promises
// and accepts nothing, and the voters store nothing about it. So the members' configurations may
// list different non-voters. All this applies only until the first change of members (changes.go).
// Names in the code call the set of voters "seats".

// takeSeats removes the non-voters from Config.Members, and records the remaining members as the
// configured voters.
func (m *Member) takeSeats() {
	m.nonVoters, m.otherSeats = map[int]peer{}, map[int]consensus.Seats{}
	m.cfg.Members = slices.DeleteFunc(slices.Clone(m.cfg.Members), func(id int) bool {
		return slices.Contains(m.cfg.NonVoters, id)
	})
	for _, id := range m.cfg.Members {
		m.seats = m.seats.With(id)
	}
}

// votes reports whether this member is a voter, according to the newest voters that it knows from
// its journal, a takeover or its configuration (ownVoters).
func (m *Member) votes() bool {
	seats, _ := m.ownVoters()
	return seats.Has(m.cfg.ID)
}

// answerNonVoter answers a message from a non-voter. If both have the same epoch, it also records
// how far the non-voter's journal goes, so that this replica can keep the entries that the
// non-voter lacks.
func (m *Member) answerNonVoter(in Message) {
	delete(m.nonVoters, in.From)
	if in.Info.Begun == m.record.Begun {
		m.nonVoters[in.From] = peer{in.Info, m.tick}
	}
	if in.Kind != Tell {
		m.send(Message{Kind: Tell, To: in.From})
	}
}

// sameSeats reports whether the sender is configured with the same voters as this member. It always
// returns true once either of them knows of a change of members.
func (m *Member) sameSeats(from int, i *Info) bool {
	_, list := m.ownVoters()
	membersChanged := list > 0 || i.List > 0
	if membersChanged || i.Seats == m.seats {
		delete(m.otherSeats, from)
		return true
	}
	m.otherSeats[from] = i.Seats
	return false
}

// whySeats returns an explanation for Member.Why if another member is configured with different
// voters, or if this member is a non-voter. Otherwise it returns "".
func (m *Member) whySeats() string {
	for _, id := range m.cfg.Members {
		if theirs, differ := m.otherSeats[id]; differ && m.tick-m.apart[id] <= fresh {
			return fmt.Sprintf("the voters of replica %d are %v, and this replica's are %v. "+
				"Give all members the same voters", id, theirs, m.seats)
		}
	}
	if seats := m.presentVoters(); !seats.Has(m.cfg.ID) {
		return fmt.Sprintf("this replica is a non-voter, and waits until the voters (%v) have a leader and this "+
			"replica among their members", seats)
	}
	return ""
}
