package drill

import (
	"context"
	"net"
	"strconv"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/wait"
)

// partitionScenarios are about packets that are lost between replicas. Clients reach all replicas
// all the time, also a leader that has lost the others: it must not answer them.
var partitionScenarios = []Scenario{
	{
		Name: "leader-isolated", Short: "the leader and the other replicas do not reach each other; clients reach all of them",
		network: true, timesOut: true,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) {
			return struckNow(s.network.separate(leader))
		},
		mend: healed,
	},
	{
		Name: "one-way-partition", Short: "packets from the leader to the other replicas are lost, those to it arrive",
		network: true, timesOut: true,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) {
			return struckNow(s.loseFrom(leader, false))
		},
		mend: healed,
	},
	{
		Name: "leader-hang", Short: "the leader's writes reach nobody, while the others still see it alive",
		network: true, timesOut: true,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) {
			return struckNow(s.loseFrom(leader, true))
		},
		mend: healed,
	},
	{
		Name: "minority-partition", Short: "a minority of followers reaches none of the others until clients had answers without it",
		network: true, steady: true, timesOut: true,
		strike: (*scene).separateMinority,
	},
	{
		Name: "flapping-link", Short: "the leader's cable is out and in again ten times, for up to 100 ms each time",
		network: true, steady: true,
		strike: (*scene).flap,
	},
}

// struckNow is the result of a strike that begins when its last rule is set.
func struckNow(err error) (int64, error) { return cluster.Monotonic(), err }

func healed(s *scene, _ int) error { return s.network.heal() }

// loseFrom has packets from a replica to all others lost. writes: only those of its own connections
// to their memories. The others have connections of their own, by which they see its counter rise.
func (s *scene) loseFrom(id int, writes bool) error {
	for _, m := range s.own.Members() {
		if m.ID == id {
			continue
		}
		port := 0
		if writes {
			_, text, _ := net.SplitHostPort(m.Replication)
			port, _ = strconv.Atoi(text)
		}
		if err := s.network.lose(id, m.ID, port); err != nil {
			return err
		}
	}
	return nil
}

func (s *scene) separateMinority(ctx context.Context, leader int) (int64, error) {
	var some []int
	first := s.follower(leader)
	for id := first; len(some) < (s.o.Cluster.Replicas-1)/2; id = id%s.o.Cluster.Replicas + 1 {
		if id != leader {
			some = append(some, id)
		}
	}
	s.failed = some
	if err := s.network.separate(some...); err != nil {
		return 0, err
	}
	at := cluster.Monotonic()
	if err := s.moreAnswers(ctx); err != nil {
		return at, err
	}
	return at, s.network.heal()
}

// flaps is how often a link fails in a run, flapWithin for how long at most each time.
const (
	flaps      = 10
	flapWithin = 100 * time.Millisecond
)

func (s *scene) flap(ctx context.Context, leader int) (int64, error) {
	at := cluster.Monotonic()
	for range flaps {
		for _, state := range []string{"down", "up"} {
			if err := s.network.cable(leader, state); err != nil {
				return at, err
			}
			wait.Sleep(ctx, s.upTo(flapWithin))
		}
	}
	return at, ctx.Err()
}
