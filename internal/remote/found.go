package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/names"
)

// foundTimeout is how long Found waits for the voters and for their first leader.
const foundTimeout = 30 * time.Second

// Found asks the empty replicas of a configuration to create a cluster, and waits for its leader.
// If a cluster runs already, nothing changes, and created is false. The caller has called
// MeanLoaded. Found calls waits with a warning, and before it begins to wait with the reason.
func (c *Client) Found(ctx context.Context, cfg *config.Config, waits func(why string)) (s Survey, created bool, err error) {
	var loopback error
	if found, advice, _ := cfg.LoopbackName(names.SystemLookup); found != "" {
		loopback = errors.New(found + "; " + advice)
		waits("warning: " + loopback.Error())
	}
	notified := false
	for until := time.Now().Add(foundTimeout); ctx.Err() == nil; time.Sleep(repeatPause) {
		s = c.Look(Addresses(cfg), false)
		if s.Leader != 0 {
			return s, created, nil
		}
		if s.Refused() {
			return s, false, errors.New(s.stands())
		}
		if err := cfg.CheckFirstFile(); err != nil {
			return s, false, err
		}
		// A replica that has just been started may write its token at any moment.
		token := cfg.Token()
		on, err := cfg.Host()
		if err != nil {
			return s, false, err
		}
		err = replica.RequestFounding(ctx, &on)
		created = created || err == nil
		if failure.Refused(err) && token == cfg.Token() {
			return s, false, err
		}
		if !notified {
			waits(foundingNotice(s))
			notified = true
		}
		if time.Now().After(until) {
			return s, false, errors.Join(fmt.Errorf("no cluster has begun within %v: %s", foundTimeout, s.stands()), err,
				cmp.Or(loopback, errUnreached(s)))
		}
	}
	return s, false, ctx.Err()
}

// errUnreached has advice for voters that do not answer, or is nil if all do. Only a voter's own
// host can tell at which address it listens.
func errUnreached(s Survey) error {
	if len(silentVoters(s)) == 0 {
		return nil
	}
	return errors.New("if a voter runs and does not answer, run doctor on its host: " +
		"/etc/hosts may give its name a loopback address there")
}

// silentVoters returns the ids of the voters that have not answered.
func silentVoters(s Survey) (ids []int) {
	for _, r := range s.Replicas {
		if !r.NonVoter && r.Status == nil && r.Waits == "" && !r.Starting {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// foundingNotice says what Found waits for, and names the voters that are missing.
func foundingNotice(s Survey) string {
	text := fmt.Sprintf("waiting up to %v for all voters and their first leader", foundTimeout)
	for _, id := range silentVoters(s) {
		text += fmt.Sprintf("; replica %d does not answer", id)
	}
	return text
}
