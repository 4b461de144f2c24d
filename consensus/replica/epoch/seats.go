package epoch

import (
	"fmt"
	"slices"

	"exchange/consensus"
)

// A member without a vote asks the voters which epoch lives, and joins it as a learner. It promises
// and accepts nothing, and the voters store nothing about it. So configurations may differ in such
// members. That ends with the first change of members (changes.go).

// takeSeats leaves only the voters in Config.Members.
func (m *Member) takeSeats() {
	m.guests, m.otherSeats = map[int]peer{}, map[int]consensus.Seats{}
	m.cfg.Members = slices.DeleteFunc(slices.Clone(m.cfg.Members), func(id int) bool {
		return slices.Contains(m.cfg.NonVoters, id)
	})
	for _, id := range m.cfg.Members {
		m.seats = m.seats.With(id)
	}
}

// votes tells whether this member has a seat at the end of its journal.
func (m *Member) votes() bool {
	seats, _ := m.ownVoters()
	return seats.Has(m.cfg.ID)
}

// answerNonVoter notes what the sender's journal has, so that the host can keep entries for it.
func (m *Member) answerNonVoter(in Message) {
	delete(m.guests, in.From)
	if in.Info.Begun == m.record.Begun {
		m.guests[in.From] = peer{in.Info, m.tick}
	}
	if in.Kind != Tell {
		m.send(Message{Kind: Tell, To: in.From})
	}
}

// sameSeats tells whether a voter counts the same majorities. An earlier program counts all its
// members, and does not name them.
func (m *Member) sameSeats(from int, i *Info) bool {
	if _, list := m.ownVoters(); list > 0 || i.List > 0 || i.Seats == m.seats || i.Seats == 0 && len(m.cfg.NonVoters) == 0 {
		delete(m.otherSeats, from)
		return true
	}
	m.otherSeats[from] = i.Seats
	return false
}

// whySeats is the part of Why that is about who votes.
func (m *Member) whySeats() string {
	for _, id := range m.cfg.Members {
		switch theirs, differ := m.otherSeats[id]; {
		case !differ || m.tick-m.apart[id] > fresh:
		case theirs == 0:
			return fmt.Sprintf("the program of replica %d does not support non-voters. Upgrade all replicas before you add one", id)
		default:
			return fmt.Sprintf("the voters of replica %d are %v, and this replica's are %v. Give all members the same voters", id, theirs, m.seats)
		}
	}
	if seats := m.presentVoters(); !seats.Has(m.cfg.ID) {
		return fmt.Sprintf("this replica is a non-voter, and waits until the voters (%v) have a leader and this "+
			"replica among their members", seats)
	}
	return ""
}
