package cluster

import (
	"errors"
	"fmt"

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
func (r *Recovery) couldNotAsk() (err error) {
	for _, m := range r.Survivors.Standings {
		if m.Error == "" {
			return nil
		}
		if m.Refused {
			err = fmt.Errorf("could not ask replica %d, so the market may be trading: %s", m.ID, m.Error)
		}
	}
	return err
}

// leaderUnknown is membership.ErrNoLeader with the text of CouldNotAsk.
type leaderUnknown string

func (e leaderUnknown) Error() string { return string(e) }
func (leaderUnknown) Unwrap() error   { return membership.ErrNoLeader }
