package server

import (
	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
)

// The schedule in the log follows the files of a majority of the voters. So one edited or
// outdated file changes nothing, whichever replica leads.

// hashedPlan is the schedule of a replica's file.
type hashedPlan struct {
	schedule.Plan
	hash string
	// silent: the file has no reference data and no [day]. It has no vote.
	silent bool
}

func planOf(c *config.Config) *hashedPlan {
	plan := hashPlan(c.Schedule())
	plan.silent = !c.HasSchedule()
	return plan
}

func hashPlan(p schedule.Plan) *hashedPlan {
	schedule.LoadZone(p.TimeZone) // here, so that the loop need not
	return &hashedPlan{Plan: p, hash: p.Hash()}
}

// planFor returns this replica's plan for another replica, unless the hash says that it has it.
func (r *Replica) planFor(hash string) *schedule.Plan {
	if hash == "" || hash == r.plan.hash || r.plan.silent {
		return nil
	}
	return &r.plan.Plan
}

// hasPlan notes the plan that another replica has answered with.
func (s *stateCheck) hasPlan(id int, answer *replicaapi.StateHash) {
	var plan *hashedPlan // nil: an older program
	if answer.Schedule != nil {
		plan = hashPlan(*answer.Schedule)
	} else if answer.Settings["day"] == s.plan.hash {
		plan = &hashedPlan{Plan: s.plan.Plan, hash: s.plan.hash}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.plans[id] = plan
}

// planOfMajority returns the plan that the files of a majority have. If there is none, it returns
// this replica's and false.
func (r *Replica) planOfMajority() (plan *hashedPlan, agreed bool) {
	s := r.twins
	if s == nil || planted("the leader's file is the schedule") {
		return r.plan, true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	seats := r.cfg.Seats()
	managed := r.managed() // the sessions have their own rules then
	for _, plan := range s.plans {
		votes := 0
		for id, other := range s.plans {
			if seats.Has(id) && plan != nil && other != nil && !other.silent &&
				(other.hash == plan.hash || managed && other.Schedule == plan.Schedule) {
				votes++
			}
		}
		if votes >= seats.Majority() {
			return plan, true
		}
	}
	return r.plan, false
}

// watchPlan proposes the schedule of a majority's files, if the log has another one.
func (l *leadership) watchPlan(r *Replica) {
	plan, agreed := r.planOfMajority()
	var changes []book.Command
	fresh := false
	switch {
	case !agreed:
	case r.market.Behaviour() >= book.ReferenceBehaviour:
		if record := reference.FollowSchedule(r.market, plan.Schedule); record != nil {
			changes, _ = r.market.AppendRecord(nil, record, 0)
			_, fresh = record.(book.Schedule)
		}
	case plan.hash != l.day.plan:
		var err error
		if changes, err = plan.AppendChanges(nil, r.market); err != nil {
			return // the rules in force have no schedule
		}
		l.day.plan, fresh = plan.hash, len(changes) > 0
	}
	if l.queue = append(l.queue, changes...); fresh {
		r.log.Info().Int("replica", r.cfg.ID).Str("begins_at", plan.BeginsAt).Str("time_zone", plan.TimeZone).
			Msg("the schedule in the files of a majority comes into force")
	}
}

// clocksReached tells whether the clocks of a majority have reached a time that this replica's time
// of day has reached, ns since the Unix epoch.
func (r *Replica) clocksReached(at int64) bool {
	s := r.twins
	if s == nil || r.host.agreed() {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	reached := 1
	for _, ahead := range s.ahead {
		if monotonic()+ahead >= at {
			reached++
		}
	}
	return reached >= r.cfg.Seats().Majority()
}

func (c *calendar) status(file *hashedPlan) replicaapi.ScheduleStatus {
	return replicaapi.ScheduleStatus{BeginsAt: c.of.BeginsAt, TimeZone: c.of.TimeZone, NextDay: c.nextDay,
		Waits:       !c.of.decided && (file.BeginsAt != "" || len(file.Rules) > 0),
		FileDiffers: !file.silent && file.Schedule != c.of.Schedule}
}
