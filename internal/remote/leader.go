package remote

import (
	"context"
	"maps"
	"time"

	"exchange/internal/admin"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// A command finds the leader by asking all replicas. It does not wait long for a frozen one, and it
// keeps asking while its request is at the leader, which may freeze too.

const (
	// firstPatience is how long a command that needs only the leader waits for the other replicas,
	// once a majority has answered. While no leader is found, each further survey waits twice as
	// long, up to lastPatience.
	firstPatience = 200 * time.Millisecond
	lastPatience  = 1600 * time.Millisecond
	// watchEvery is the pause between two surveys while a request waits for the leader's answer.
	watchEvery = 250 * time.Millisecond
)

// lookForLeader is Look for a command that needs only the leader. It asks the non-voters only if no
// voter leads: they may be at a lost site, which is silent or still has a leader of its own.
func (c *Client) lookForLeader(addresses map[int]string) Survey {
	voters, patience := c.votersAmong(addresses), firstPatience
	if c.meant.id == "" {
		patience = queryTimeout // only the other answers can show that two clusters are mixed up
	}
	s := c.survey(voters, false, patience)
	for s.awaitsLeader() && patience < lastPatience {
		time.Sleep(repeatPause)
		patience *= 2
		s = c.survey(voters, false, patience)
	}
	if s.Leader == 0 && len(voters) < len(addresses) {
		return c.survey(addresses, false, queryTimeout)
	}
	return s
}

// votersAmong returns a copy of the voters' addresses, or of all if it is not known who votes.
func (c *Client) votersAmong(addresses map[int]string) map[int]string {
	voters := maps.Clone(addresses)
	maps.DeleteFunc(voters, func(id int, _ string) bool { return !c.meant.voters.Has(id) })
	if len(voters) == 0 {
		return maps.Clone(addresses)
	}
	return voters
}

// awaitsLeader reports whether a leader may be about to replace a replica that has not answered.
func (s *Survey) awaitsLeader() bool {
	answers := 0
	for range s.Answers() {
		answers++
	}
	return s.Leader == 0 && answers > len(s.Replicas)/2 && answers < len(s.Replicas)
}

// whileLeading returns the context for a request to the leader at an address. The context ends with
// replicaapi.ErrLeaderChanged when another replica leads, and the old leader has had time to
// answer.
func (c *Client) whileLeading(addresses map[int]string, address string, o *admin.Operation) (_ context.Context, stop func()) {
	voters, alone := c.votersAmong(addresses), len(addresses) == 1
	return wait.While(watchEvery, o.AnswerGrace(), replicaapi.ErrLeaderChanged, func() bool {
		if alone {
			return true
		}
		s := c.survey(voters, false, firstPatience)
		return s.Leader == 0 || voters[s.Leader] == address
	})
}
