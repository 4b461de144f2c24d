package remote

import (
	"errors"
	"fmt"
	"slices"

	"exchange/consensus/replica"
	"exchange/internal/membership"
)

// noLeader returns the error of a command that needs the leader, and has found none. The given text
// is for a cluster that is known to have none.
func noLeader(s Survey, text string) error {
	if why := s.CouldNotAsk(); why != "" {
		return errors.New("nothing was done: " + why + s.foreign())
	}
	return errors.New(text + "; see exchange status" + s.foreign())
}

// couldNotAsk returns an error if no member has shown its journal, and a certificate or a login is
// the reason. The directories on this host then say nothing about a cluster that may be running.
func (r *Recovery) couldNotAsk() error {
	if slices.ContainsFunc(r.Survivors.Standings, func(m replica.Standing) bool { return m.Error == "" }) {
		return nil
	}
	return r.Refusal()
}

// Refusal returns an error if a member could not be asked because of a certificate or a login. That
// member may trade with the others, so no choice is safe to recommend.
func (r *Recovery) Refusal() error {
	for _, m := range r.Survivors.Standings {
		if m.Refused {
			return fmt.Errorf("could not ask replica %d, so the market may be trading: %s", m.ID, m.Error)
		}
	}
	return nil
}

// leaderUnknown is membership.ErrNoLeader with the text of CouldNotAsk.
type leaderUnknown string

func (e leaderUnknown) Error() string { return string(e) }
func (leaderUnknown) Unwrap() error   { return membership.ErrNoLeader }
