package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"exchange/consensus/replica"
)

// Replicas wait for an operator in two cases: they have no data at all (Found), or their journals
// may lack acknowledged writes (Recovery).

// askAgain is the pause between two surveys while a command waits for a leader.
const askAgain = 100 * time.Millisecond

// Found bootstraps a cluster of empty replicas, and waits until one of them serves clients. If the
// cluster runs already, nothing changes, and created is false.
func (c *Config) Found(ctx context.Context) (leader int, created bool, err error) {
	var refusal error
	leader, err = c.awaitLeader(ctx, func() {
		if ctx.Err() == nil {
			refusal = c.requestFounding(ctx)
			created = created || refusal == nil
		}
	})
	if err != nil {
		err = errors.Join(err, refusal)
	}
	return leader, created, err
}

func (c *Config) requestFounding(ctx context.Context) error {
	on, err := c.Replica()
	if err != nil {
		return err
	}
	return replica.RequestFounding(ctx, &on)
}

// awaitLeader calls meanwhile after each survey that finds no leader.
func (c *Config) awaitLeader(ctx context.Context, meanwhile func()) (int, error) {
	for {
		s := c.Ask(false)
		if s.Leader != 0 {
			return s.Leader, nil
		}
		meanwhile()
		select {
		case <-ctx.Done():
			return 0, fmt.Errorf("the cluster has no leader: %s", s.Why())
		case <-time.After(askAgain):
		}
	}
}

// Recovery is the way to continue a stopped cluster that loses the fewest writes.
type Recovery struct {
	// From is the voter with the longest journal.
	From replica.Standing
	// Doubts says why acknowledged writes may be missing from that journal.
	Doubts string
}

// PlanRecovery asks the members for their journals. It returns an error if the cluster runs, or
// cannot continue with the voters that answer.
func (c *Config) PlanRecovery(ctx context.Context) (r Recovery, err error) {
	on, err := c.Replica()
	if err != nil {
		return r, err
	}
	s, err := replica.FindSurvivors(ctx, &on)
	if err != nil {
		return r, err
	}
	if m, loads := s.Loading(); loads {
		return r, fmt.Errorf("replica %d cannot say yet what it has: %s; wait for it, or stop it", m.ID, m.Error)
	}
	var voters []replica.Standing
	for _, m := range s.Standings {
		if m.Lives {
			return r, errors.New("the cluster runs, so there is nothing to recover")
		}
		if m.Running && m.Error == "" && !m.NonVoter {
			voters = append(voters, m)
		}
	}
	from := replica.MostComplete(voters)
	if from == 0 || len(voters) < s.List.Seats().Majority() {
		return r, errors.New("the cluster cannot continue, because that needs a majority of the voters, " +
			"and one of them must have its journal; mount their disks, and start them")
	}
	for _, m := range voters {
		if m.ID == from {
			r.From = m
		}
	}
	var entries uint64
	entries, r.Doubts = replica.MayBeLost(s.Standings, from)
	if entries > 0 {
		r.Doubts = fmt.Sprintf("another member has %d more entries; %s", entries, r.Doubts)
	}
	return r, nil
}

// Recover continues the cluster as planned, and waits until a replica serves clients.
func (c *Config) Recover(ctx context.Context, r Recovery) (leader int, err error) {
	on, err := c.Replica()
	if err == nil {
		err = replica.ContinueFrom(ctx, &on, r.From)
	}
	if err != nil {
		return 0, err
	}
	return c.awaitLeader(ctx, func() {})
}

// Commands names the commands for the two cases. The reasons of waiting replicas name none.
func Commands(application string) string {
	return fmt.Sprintf("`replicate %[1]s found -c FILE` bootstraps a cluster that has never run, and "+
		"`replicate %[1]s recover -c FILE` chooses the replica to continue from", application)
}
