package peers

import (
	"exchange/internal/config"
	"exchange/internal/planted"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
)

// The schedule in the log follows the files of a majority of the voters. So one edited or
// outdated file changes nothing, whichever replica leads.

// Plan is the schedule of a replica's file.
type Plan struct {
	schedule.Plan
	Hash string
	// Silent: the file has no reference data and no [day]. It has no vote.
	Silent bool
}

// PlanOf returns the schedule of a file.
func PlanOf(c *config.Config) *Plan {
	plan := hashPlan(c.Schedule())
	plan.Silent = !c.HasSchedule()
	return plan
}

func hashPlan(p schedule.Plan) *Plan {
	schedule.LoadZone(p.TimeZone) // here, so that the loop need not
	return &Plan{Plan: p, Hash: p.Hash()}
}

// hasPlan notes the plan that another replica has answered with.
func (s *Monitor) hasPlan(id int, answer *replicaapi.StateHash) {
	var plan *Plan // nil: an older program
	if answer.Schedule != nil {
		plan = hashPlan(*answer.Schedule)
	} else if answer.Settings["day"] == s.r.Plan.Hash {
		plan = &Plan{Plan: s.r.Plan.Plan, Hash: s.r.Plan.Hash}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.plans[id] = plan
}

// PlanOfMajority returns the plan that the files of a majority have. If there is none, it returns
// this replica's and false.
func (s *Monitor) PlanOfMajority() (plan *Plan, agreed bool) {
	if planted.Bug("the leader's file is the schedule") {
		return s.r.Plan, true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	seats := s.cfg.Seats()
	managed := s.managed() // the sessions have their own rules then
	for _, plan := range s.plans {
		votes := 0
		for id, other := range s.plans {
			if seats.Has(id) && plan != nil && other != nil && !other.Silent &&
				(other.Hash == plan.Hash || managed && other.Schedule == plan.Schedule) {
				votes++
			}
		}
		if votes >= seats.Majority() {
			return plan, true
		}
	}
	return s.r.Plan, false
}
