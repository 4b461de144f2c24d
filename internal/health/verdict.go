package health

import (
	"cmp"
	"fmt"

	"exchange/book"
	"exchange/internal/replicaapi"
)

// Verdict says whether the market trades, and how many more failures the cluster survives.
func (s *Survey) Verdict() Line {
	const stands = "The market does not trade: "
	leader := s.Status(s.Leader)
	if why := s.CouldNotAsk(); why != "" && s.followsLeader() {
		return Line{Alarm, "It is not known whether the market trades: " + why + "."}
	}
	if why, _ := s.NoQuorum(); why != "" && leader == nil {
		return Line{Alarm, stands + why + "."}
	}
	if leader == nil {
		return Line{Alarm, stands + cmp.Or(s.whyNoLeader(), "there is no leader") + "."}
	}
	if err := s.Held(); err != nil {
		return Line{Alarm, stands + err.Error() + "."}
	}
	v := Line{Fact, fmt.Sprintf("The market trades, and replica %d leads.", s.Leader)}
	switch why := whyPaused(leader); {
	case leader.Clock.Closed:
		v = Line{Alarm, stands + leader.Clock.Problem() + "."}
	case leader.DisksFull:
		v = Line{Alarm, stands + disksFull + "."}
	case idleFor(leader) > 0:
		v = Line{Alarm, fmt.Sprintf("%sthe leader has executed nothing for %v.", stands, idleFor(leader))}
	case why != "":
		v = Line{Warning, stands + why + "."}
	}
	if s.Diverged() {
		return Line{Alarm, v.Text + " The replicas differ, so a change of leader is not safe."}
	}
	healthy, voters := s.healthyVoters()
	spare := healthy - (voters/2 + 1)
	survives := fmt.Sprintf("%d more failures", spare)
	if spare == 1 {
		survives = "1 more failure"
	} else if spare < 1 {
		survives = "no further failure"
	}
	v.Text += fmt.Sprintf(" The cluster survives %s: %d of %d voters are healthy.", survives, healthy, voters)
	for _, r := range s.Replicas {
		if r.Down {
			v.Text += fmt.Sprintf(" Replica %d is down.", r.ID)
		}
	}
	if v.Level == Fact && (spare < 1 || healthy < voters) {
		v.Level = Warning
	}
	return v
}

// whyNoLeader returns the first reason that a replica gives for having no leader.
func (s *Survey) whyNoLeader() string {
	for id, st := range s.Answers() {
		if st.Reason != "" {
			return fmt.Sprintf("there is no leader (replica %d: %s)", id, st.Reason)
		}
	}
	return ""
}

// whyPaused says why a working leader accepts no order. It returns "" if the leader accepts some.
func whyPaused(leader *replicaapi.Status) string {
	phases, listed := leader.Phases.Instruments, 0
	for _, count := range phases {
		listed += count
	}
	switch {
	case leader.Closed:
		return "no trading day is open"
	case leader.Halted:
		return "an operator has halted it"
	case listed == 0:
		return "no instrument is listed"
	case listed == phases["halted"]+phases[book.PhaseClosed.String()]:
		return "every instrument is closed or halted"
	}
	return ""
}

// Diverged reports whether any two replicas have different states or feeds.
func (s *Survey) Diverged() bool {
	for _, st := range s.Answers() {
		if len(st.StateDiffer)+len(st.Feed.Differ) > 0 {
			return true
		}
	}
	return !s.Agree
}

// healthyVoters counts all voters, and those that can be part of the next majority. A voter that
// answers may still be catching up, be cut off from the others, or store nothing.
func (s *Survey) healthyVoters() (healthy, voters int) {
	for _, r := range s.Replicas {
		if r.NonVoter {
			continue
		}
		voters++
		if st := r.Status; st != nil && st.Voter && st.Majority && st.DiskFailure() == "" && idleFor(st) == 0 {
			healthy++
		}
	}
	return healthy, voters
}
