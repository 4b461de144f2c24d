package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"exchange/consensus"
	"exchange/rdmaio"
)

// Survivors is what all members have, with and without a vote. An operator looks at it, and may
// then order a takeover.
type Survivors struct {
	List Membership
	// Standings are in the order of List.Members.
	Standings []Standing
}

// FindSurvivors asks all members at once. cfg is used, and the error is, as with FindCluster.
func FindSurvivors(ctx context.Context, cfg *Config) (s Survivors, err error) {
	// Each round waits for the members that are lost, so both begin together.
	stored, _ := StoredMembers(cfg)
	var found sync.WaitGroup
	found.Go(func() { s.List, _, err = FindCluster(ctx, cfg) })
	s.Standings = cfg.askStandings(ctx, stored.Members)
	found.Wait()
	if !slices.EqualFunc(stored.Members, s.List.Members, func(a, b Member) bool { return a.ID == b.ID && a.State == b.State }) {
		s.Standings = cfg.askStandings(ctx, s.List.Members)
	}
	return s, err
}

func (c *Config) askStandings(ctx context.Context, members []Member) []Standing {
	client := c.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	all := make([]Standing, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { all[i] = askStanding(ctx, client, m) })
	}
	asking.Wait()
	return all
}

// takesPart tells whether the member can carry out a takeover.
func (s Standing) takesPart() bool {
	return s.Running && s.Error == "" && s.Poison == nil && s.Voters != 0
}

// Longest returns the member whose journal a takeover continues; the zero value: there is none.
func (s Survivors) Longest() (best Standing) {
	for _, m := range s.Standings {
		if m.takesPart() && m.Last.Index > 0 && (best.ID == 0 || best.Stale && !m.Stale || best.Stale == m.Stale && m.ahead(best)) {
			best = m
		}
	}
	return best
}

// Check says why the voters cannot take over; nil: they can.
func (s Survivors) Check(voters consensus.Seats) error {
	var answer consensus.Seats
	old := s.List.Seats()
	for _, m := range s.Standings {
		if m.Lives {
			return fmt.Errorf("replica %d sees a leader and a majority of the voters (%v), so the cluster runs", m.ID, old)
		}
		if m.Running {
			answer = answer.With(m.ID)
		}
	}
	if (answer & old).Count() >= old.Majority() {
		return fmt.Errorf("a quorum of the voters answers (%v of %v), and may have later entries. Continue with them, or stop them",
			answer&old, old)
	}
	for id := 1; id <= rdmaio.MaxNodes; id++ {
		switch at := slices.IndexFunc(s.Standings, func(m Standing) bool { return m.ID == id }); {
		case !voters.Has(id):
		case at < 0:
			return fmt.Errorf("replica %d is not a member", id)
		case s.Standings[at].Error != "":
			return fmt.Errorf("replica %d cannot vote: %s. Start it, or leave it out", id, s.Standings[at].Error)
		case s.Standings[at].Poison != nil:
			return fmt.Errorf("replica %d does not execute entry %d. Leave it out", id, s.Standings[at].Poison.Entry)
		case !s.Standings[at].takesPart():
			return fmt.Errorf("the program of replica %d does not know takeovers. Upgrade it, or leave it out", id)
		}
	}
	if voters == 0 || s.Longest().ID == 0 {
		return errors.New("no member that answers has a journal. Start one that has, or restore a backup")
	}
	if from := s.Longest(); voters&^from.Members != 0 {
		return fmt.Errorf("the longest journal, that of replica %d, ends before replica %v was added, so the new "+
			"history will not have that member. Leave it out, and add it again afterwards", from.ID, voters&^from.Members)
	}
	return nil
}

// takeOverLook is how often TakeOver asks whether the cluster runs.
const takeOverLook = 20 * time.Millisecond

// TakeOver makes the voters those of a new history, which continues the longest journal among the
// members that answer. It returns the standing of a new voter that has a leader. What only other
// members have is given up, and they set it aside when they return.
func (s Survivors) TakeOver(ctx context.Context, cfg *Config, voters consensus.Seats) (Standing, error) {
	if err := s.Check(voters); err != nil {
		return Standing{}, err
	}
	var members []Member
	var survivors consensus.Seats
	var before uint64
	for i, m := range s.Standings {
		if m.takesPart() {
			members, survivors, before = append(members, s.List.Members[i]), survivors.With(m.ID), max(before, m.TookOver)
		}
	}
	client := cfg.httpClient(thereTimeout, 0)
	defer client.CloseIdleConnections()
	for _, m := range members {
		request := fmt.Sprintf("/v1/state/members?take_over=%d&survivors=%d&after=%d", voters, survivors, before)
		body, err := httpGet(ctx, client, m.State, request)
		if err != nil {
			return Standing{}, fmt.Errorf("replica %d refuses the takeover: %w. The members before it keep trying "+
				"for two minutes, so keep the old site fenced, or restart them", m.ID, err)
		}
		body.Close()
	}
	for {
		goesOn := false
		for _, m := range cfg.askStandings(ctx, members) {
			if m.TookOver > before && m.Lives && voters.Has(m.ID) {
				return m, nil
			}
			goesOn = goesOn || m.Ordered || m.TookOver > before || m.Error != ""
		}
		if !goesOn && ctx.Err() == nil {
			return Standing{}, errors.New("the takeover has ended without effect: old voters have returned, " +
				"or a member has stopped. Run the command again without --yes")
		}
		select {
		case <-ctx.Done():
			return Standing{}, fmt.Errorf("the new voters have no leader yet, and keep trying for two minutes in all: %w",
				ctx.Err())
		case <-time.After(takeOverLook):
		}
	}
}
