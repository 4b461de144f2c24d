package client

import (
	"errors"
	"time"
)

// answers records how each replica answered the latest login there. Replicas that are down or
// unreachable are ignored when the answers are combined. Otherwise one dead replica would keep the
// client retrying a login that all other replicas reject.
type answers struct {
	said  []error   // by address; nil if not tried yet, or if the last login was accepted
	since time.Time // when all reachable replicas began to reject the requested feed number, or zero
}

// errNoReplica is recorded for an address that neither accepted nor rejected the login, and for a
// snapshot transfer that failed.
var errNoReplica = errors.New("no replica answers")

// note records how a connection ended. The parameter place is the index of the replica's address.
func (a *answers) note(place int, accepted bool, err error) {
	switch {
	case accepted:
		a.said[place] = nil
	case errors.Is(err, ErrRejected):
		a.said[place] = err
	default:
		a.said[place] = errNoReplica
	}
	switch {
	case !a.all(errUnavailable):
		a.since = time.Time{}
	case a.since.IsZero():
		a.since = time.Now()
	}
}

// all reports whether at least one replica has answered with the given error, and all other
// addresses have either that error or errNoReplica. So it returns false while any address has not
// been tried yet.
func (a *answers) all(says error) (all bool) {
	for _, said := range a.said {
		switch {
		case errors.Is(said, says):
			all = true
		case said != errNoReplica:
			return false
		}
	}
	return all
}

// refused returns for how long all reachable replicas have been rejecting logins for the client's
// next feed number. It returns 0 if they are not all rejecting them.
func (a *answers) refused() time.Duration {
	if a.since.IsZero() {
		return 0
	}
	return max(1, time.Since(a.since))
}
