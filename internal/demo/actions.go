package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/demo/market"
)

// atOpening reports whether an action is done before the market is ready.
func atOpening(a *market.Action) bool {
	now := time.Now()
	return a.Due(now).Equal(now)
}

// doOpeningActions fails at the first error: the market would not be the one of the file.
func (r *round) doOpeningActions() error {
	for i := range r.market.Actions {
		if a := &r.market.Actions[i]; atOpening(a) {
			if err := r.do(a); err != nil {
				return err
			}
		}
	}
	return nil
}

// doTimedActions does one action after the other, by their times and then by the file's order.
func (r *round) doTimedActions(began time.Time) {
	actions := slices.DeleteFunc(slices.Clone(r.market.Actions), func(a market.Action) bool { return atOpening(&a) })
	slices.SortStableFunc(actions, func(a, b market.Action) int { return a.Due(began).Compare(b.Due(began)) })
	for i := range actions {
		if !r.sleep(time.Until(actions[i].Due(began))) {
			return
		}
		if err := r.do(&actions[i]); err != nil && r.ctx.Err() == nil {
			r.options.Notice(err.Error())
		}
	}
}

// sleep returns false if the round ends first.
func (r *round) sleep(length time.Duration) bool {
	select {
	case <-time.After(length):
	case <-r.ctx.Done():
	}
	return r.ctx.Err() == nil
}

// do waits for a leader first, since the action before may have ended one.
func (r *round) do(a *market.Action) error {
	ctx, cancel := context.WithTimeout(r.ctx, changePatience)
	defer cancel()
	s, err := r.cluster.Client().WaitFor(ctx, r.cluster.HTTP(), func(s cluster.Survey) bool { return s.Leader != 0 })
	done := ""
	switch {
	case err != nil:
	case a.Leader == market.Kill:
		if _, err = r.cluster.Kill(s.Leader, false); err == nil {
			err = r.cluster.Ended(s.Leader, changePatience)
		}
		done = fmt.Sprintf("the leader, replica %d, was killed", s.Leader)
	case a.Leader == market.Stall:
		if _, err = r.cluster.Pause(s.Leader); err == nil {
			r.work.Go(func() {
				r.sleep(a.For.D())
				_ = r.cluster.Resume(s.Leader) // it may have been killed meanwhile
			})
		}
		done = fmt.Sprintf("the leader, replica %d, is stalled for %v", s.Leader, a.For)
	default:
		done, err = r.administer(a)
	}
	if err != nil {
		return fmt.Errorf("the action at %s has failed: %w", a.At, err)
	}
	r.options.Notice("at " + a.At + ": " + done)
	return nil
}

// administer runs the program's own command, so an action can do all that an operator can.
func (r *round) administer(a *market.Action) (done string, err error) {
	command := r.cluster.Command(r.ctx, slices.Concat([]string{"admin", "--dir=" + r.cluster.Dir()}, a.Words)...)
	command.Dir = r.market.Dir
	out, err := command.CombinedOutput()
	said := "admin " + a.Admin + ": " + strings.TrimPrefix(strings.TrimSpace(string(out)), "exchange: ")
	if err != nil && len(out) > 0 {
		err = errors.New(said)
	}
	return said, err
}
