package leader

import (
	"exchange/book"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
)

// watchPlan proposes the schedule of a majority's files, if the log has another one.
func (l *Leader) watchPlan() {
	plan, agreed := l.planOfMajority()
	var changes []book.Command
	fresh := false
	switch {
	case !agreed:
	case l.r.Market().Behaviour() >= book.ReferenceBehaviour:
		if record := reference.FollowSchedule(l.r.Market(), plan.Schedule); record != nil {
			changes, _ = l.r.Market().AppendRecord(nil, record, 0)
			_, fresh = record.(book.Schedule)
		}
	case plan.Hash != l.day.plan:
		var err error
		if changes, err = plan.AppendChanges(nil, l.r.Market()); err != nil {
			return // the rules in effect have no schedule
		}
		l.day.plan, fresh = plan.Hash, len(changes) > 0
	}
	if l.queue = append(l.queue, changes...); fresh {
		l.r.Log.Info().Str("begins_at", plan.BeginsAt).Str("time_zone", plan.TimeZone).
			Msg("the schedule in the files of a majority comes into force")
	}
}

// planOfMajority returns the plan that the files of a majority have. If there is none, it returns
// this replica's and false.
func (l *Leader) planOfMajority() (plan *peers.Plan, agreed bool) {
	if l.r.Peers() == nil {
		return l.r.Plan(), true
	}
	return l.r.Peers().PlanOfMajority()
}

// clocksReached reports whether the clocks of a majority have reached a time that this replica's
// time of day has reached, ns since the Unix epoch.
func (l *Leader) clocksReached(at int64) bool {
	return l.r.Peers() == nil || l.r.ClocksAgree() || l.r.Peers().ClocksReached(at)
}

// ScheduleStatus returns the schedule in effect, and how this replica's file differs from it.
func (l *Leader) ScheduleStatus() replicaapi.ScheduleStatus {
	c, file := &l.shown, l.r.Plan()
	c.update(l)
	return replicaapi.ScheduleStatus{BeginsAt: c.of.BeginsAt, TimeZone: c.of.TimeZone, NextDay: c.nextDay,
		Waits:       !c.of.decided && (file.BeginsAt != "" || len(file.Rules) > 0),
		FileDiffers: !file.Silent && file.Schedule != c.of.Schedule}
}
