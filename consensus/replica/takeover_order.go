package replica

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"syscall"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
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
	for i, m := range s.List.Members {
		s.Standings[i].NonVoter = m.NonVoter
		if s.List.Rivals.Has(m.ID) {
			s.Standings[i] = Standing{ID: m.ID, NonVoter: m.NonVoter, Error: whyRival}
		}
	}
	return s, err
}

// whyRival is the Standing.Error of a member whose journal is no part of the cluster's history.
const whyRival = "it belongs to a takeover that has no say here"

func (c *Config) askStandings(ctx context.Context, members []Member) []Standing {
	client := c.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	all := make([]Standing, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { all[i] = c.askStanding(ctx, client, m) })
	}
	asking.Wait()
	return all
}

// SetAside asks a member which folders and which commands it has set aside. What it does not answer
// is empty.
func (s Survivors) SetAside(ctx context.Context, cfg *Config, id int) ([]journal.Aside, []Poison) {
	m, _ := s.List.Member(id)
	folders, _ := cfg.askAside(ctx, m)
	commands, _ := cfg.askDecisions(ctx, m)
	return folders, commands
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
	if m, loads := s.Loading(); loads {
		return fmt.Errorf("replica %d cannot say yet what it has, and may have later entries: %s. "+
			"Wait for it, or stop it", m.ID, m.Error)
	}
	if majorityOf(old, answer) && !s.nonVoterIsAhead() {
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
			return fmt.Errorf("replica %d does not execute entry %d. Set its command aside first "+
				"(--set-aside), or leave the replica out", id, s.Standings[at].Poison.Entry)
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
// members have is given up, and they set it aside when they return. If it fails, or ctx ends, it
// withdraws the request, and the error says what remains.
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
	request := membersRequest(fmt.Sprintf("%s=%d&survivors=%d&after=%d", queryTakeOver, voters, survivors, before))
	ordered, unanswered, err := orderTakeOver(ctx, client, members, request)
	if err == nil {
		var now Standing
		if now, err = cfg.awaitTakeOver(ctx, members, voters, before); err == nil {
			return now, nil
		}
	}
	if errors.Is(err, errOtherTakeOver) {
		return Standing{}, err
	}
	return Standing{}, fmt.Errorf("%w. %s", err, withdrawTakeOver(ctx, client, ordered, unanswered, before))
}

var errOtherTakeOver = errors.New("another operator's takeover was carried out in place of this one")

// orderTakeOver sends the request to one member after another, until one fails. It returns those
// that may have got it. At an unanswered one it may still be on its way.
func orderTakeOver(ctx context.Context, client *http.Client, members []Member, request string) (ordered []Member,
	unanswered consensus.Seats, _ error) {
	for i, m := range members {
		if err := ctx.Err(); err != nil {
			return members[:i], 0, fmt.Errorf("the takeover was interrupted: %w", err)
		}
		// A request that is cut short could arrive after its withdrawal.
		err := askWithin(ctx, func(ctx context.Context) error {
			body, err := httpGet(ctx, client, m.State, request)
			if err == nil {
				body.Close()
			}
			return err
		})
		switch {
		case err == nil:
		case errors.As(err, new(*url.Error)) && !errors.Is(err, syscall.ECONNREFUSED):
			return members[:i+1], unanswered.With(m.ID), fmt.Errorf("replica %d does not answer: %w", m.ID, err)
		default:
			return members[:i], 0, fmt.Errorf("replica %d refuses the takeover: %w", m.ID, err)
		}
	}
	return members, 0, nil
}

// askWithin gives a request its time, also when ctx has ended.
func askWithin(ctx context.Context, ask func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*thereTimeout)
	defer cancel()
	return ask(ctx)
}

// awaitTakeOver returns the standing of a new voter that has a leader.
func (c *Config) awaitTakeOver(ctx context.Context, members []Member, voters consensus.Seats, before uint64) (Standing, error) {
	for {
		goesOn := false
		for _, m := range c.askStandings(ctx, members) {
			if m.TookOver > before && m.Lives && m.Voters != voters {
				return Standing{}, fmt.Errorf("%w, with the voters %v", errOtherTakeOver, m.Voters)
			}
			if m.TookOver > before && m.Lives && voters.Has(m.ID) {
				return m, nil
			}
			goesOn = goesOn || m.Ordered || m.TookOver > before || m.Error != ""
		}
		if !goesOn && ctx.Err() == nil {
			return Standing{}, errors.New("the takeover has ended: old voters have returned, or a member has stopped")
		}
		select {
		case <-ctx.Done():
			return Standing{}, fmt.Errorf("the new voters have no leader yet: %w", ctx.Err())
		case <-time.After(takeOverLook):
		}
	}
}

// withdrawTakeOver takes the request back from the members, and tells the operator what remains.
// The unsure members may carry it out whatever they answer.
func withdrawTakeOver(ctx context.Context, client *http.Client, members []Member, unsure consensus.Seats, before uint64) string {
	answers, errs := make([]Standing, len(members)), make([]error, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() {
			errs[i] = askWithin(ctx, func(ctx context.Context) error {
				return getJSON(ctx, client, m.State, membersRequest(queryWithdraw), &answers[i])
			})
		})
	}
	asking.Wait()
	for i, m := range members {
		if errs[i] != nil || answers[i].ID != m.ID {
			unsure = unsure.With(m.ID)
		} else if answers[i].TookOver > before {
			return fmt.Sprintf("The takeover has begun at replica %d, and cannot be withdrawn. Keep the old site "+
				"fenced, start all new voters, and look at exchange status", m.ID)
		}
	}
	if unsure != 0 {
		return fmt.Sprintf("The request could not be withdrawn for certain from replica %v, where the takeover may "+
			"have begun, or may still begin. Keep the old site fenced, restart the replica, and run the command "+
			"again without --yes", unsure)
	}
	return "The request is withdrawn, and no takeover has begun. Run the command again without --yes"
}
