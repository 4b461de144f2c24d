package membership

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"exchange/consensus"
	"exchange/consensus/replica"
)

// ParseVoters reads the ids of members, like 4,5,6.
func ParseVoters(text string) (voters consensus.Seats, _ error) {
	for word := range strings.SplitSeq(text, ",") {
		id, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil || id < 1 || id > MaxID || voters.Has(id) {
			return 0, fmt.Errorf("%q names no voters; write ids from 1 to %d, each once, like 4,5,6", text, MaxID)
		}
		voters = voters.With(id)
	}
	return voters, nil
}

// withVoters returns a copy of a list in which only these members vote.
func withVoters(members []Member, voters consensus.Seats) ([]Member, error) {
	members = slices.Clone(members)
	for i := range members {
		m := &members[i]
		m.Voter, m.Joining = voters.Has(m.ID), false
	}
	for id := 1; id <= MaxID; id++ {
		if _, is := Find(members, id); !is && voters.Has(id) {
			return nil, fmt.Errorf("there is no member %d; see admin member list", id)
		}
	}
	return members, nil
}

// leaderLast moves the change of the leader to the end. Its successor is then one of the new
// voters, and the leader changes only once.
func leaderLast(all []replica.Change, leader int) []replica.Change {
	i := slices.IndexFunc(all, func(c replica.Change) bool { return c.Member.ID == leader })
	if i < 0 {
		return all
	}
	return slices.Concat(all[:i], all[i+1:], all[i:i+1])
}

// senderLast moves the removal of the request's sender to the end, because a removed member has no
// right to ask for the remaining changes. A voter that is down loses its vote at the old position,
// since the later removals may have no quorum otherwise.
func senderLast(all []replica.Change, sender Row) []replica.Change {
	i := slices.IndexFunc(all, func(c replica.Change) bool {
		return c.Kind == replica.RemoveMember && c.Member.ID == sender.ID
	})
	if i < 0 || i == len(all)-1 {
		return all
	}
	var demotion []replica.Change
	if sender.Voter && sender.Role == down {
		demotion = []replica.Change{{Kind: replica.DemoteMember, Member: all[i].Member}}
	}
	return slices.Concat(all[:i], demotion, all[i+1:], all[i:i+1])
}
