package health

import (
	"fmt"
	"slices"
	"strings"
)

// NoQuorum says why nothing can be decided, "" if a majority of the voters has the state and
// answers, or if they are only choosing a leader. lost: it cannot come back, since with durability
// none a replica that ended has lost what it knew.
func (s *Survey) NoQuorum() (why string, lost bool) {
	voters := slices.DeleteFunc(slices.Clone(s.Replicas), func(r ReplicaStatus) bool { return r.NonVoter })
	need, have, hung, waits := len(voters)/2+1, 0, 0, ""
	// Whoever reads that orders are lost removes files. So a replica has to say that it has no
	// journal.
	journals, noJournals := false, false
	var silent []string
	for _, r := range voters {
		journals = journals || r.Status != nil && r.Status.Durability != "none"
		noJournals = noJournals || r.Status != nil && r.Status.Durability == "none"
		switch {
		case r.Status != nil && r.Status.Voter:
			have++
		case r.Waits != "":
			waits = r.Waits
		case r.Status == nil:
			if !r.Down {
				hung++
			}
			silent = append(silent, fmt.Sprint(r.ID))
		}
	}
	if have >= need || len(voters) == 0 {
		return "", false
	}
	why = fmt.Sprintf("no quorum: %d of %d replicas can vote, and %d are needed; no orders are accepted", have, len(voters), need)
	takeOver := ""
	if journals {
		takeOver = ". If the missing voters are lost for good, the surviving replicas can take over: " +
			"`exchange recover -c FILE`"
	}
	if unasked := s.CouldNotAsk(); unasked != "" {
		if s.Refused() || s.followsLeader() || have == 0 && waits == "" {
			return unasked, false
		}
		// The replicas that answer may be the minority of a partition.
		why = fmt.Sprintf("no quorum: %d of %d replicas can vote, and %d are needed; the missing voters "+
			"may still be trading if only the network has failed", have, len(voters), need)
	}
	switch over := have+hung < need; {
	case waits != "":
		return why + ". A replica waits: " + waits, false
	case len(silent) == len(s.Replicas) && hung == 0:
		return why + ". No replica answers: they are starting, or have stopped", false
	case over && journals:
		return why + ". Start the missing voters: they have their state on disk. " +
			"`exchange recover -c FILE` shows what each one has" + takeOver, false
	case over && noJournals:
		return why + ". The missing voters have stopped and lost their state", true
	case over:
		return why + ". Start the replicas that are down", false
	}
	return why + ". No answer from replica " + strings.Join(silent, " and ") + takeOver, false
}
