package server

import (
	"exchange/book"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
)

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
	case plan.Hash != l.day.plan:
		var err error
		if changes, err = plan.AppendChanges(nil, r.market); err != nil {
			return // the rules in force have no schedule
		}
		l.day.plan, fresh = plan.Hash, len(changes) > 0
	}
	if l.queue = append(l.queue, changes...); fresh {
		r.log.Info().Int("replica", r.cfg.ID).Str("begins_at", plan.BeginsAt).Str("time_zone", plan.TimeZone).
			Msg("the schedule in the files of a majority comes into force")
	}
}

func (c *calendar) status(file *peers.Plan) replicaapi.ScheduleStatus {
	return replicaapi.ScheduleStatus{BeginsAt: c.of.BeginsAt, TimeZone: c.of.TimeZone, NextDay: c.nextDay,
		Waits:       !c.of.decided && (file.BeginsAt != "" || len(file.Rules) > 0),
		FileDiffers: !file.Silent && file.Schedule != c.of.Schedule}
}

// planOfMajority returns the plan that the files of a majority have. If there is none, it returns
// this replica's and false.
func (r *Replica) planOfMajority() (plan *peers.Plan, agreed bool) {
	if r.peers == nil {
		return r.plan, true
	}
	return r.peers.PlanOfMajority()
}

// clocksReached tells whether the clocks of a majority have reached a time that this replica's time
// of day has reached, ns since the Unix epoch.
func (r *Replica) clocksReached(at int64) bool {
	return r.peers == nil || r.host.agreed() || r.peers.ClocksReached(at)
}
