package leader

import (
	"exchange/book"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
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
		if record := scheduleChange(l.r.Market(), plan.Schedule); record != nil {
			if note, is := record.(book.Note); is && note.Name == localZoneNote {
				l.day.looked = 0 // the schedule follows at once
				l.asked = l.r.Market().Index() + 1
			}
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
	l.queue = append(l.queue, changes...)
	if fresh {
		l.r.Log.Info().Str("begins_at", plan.BeginsAt).Str("time_zone", plan.TimeZone).
			Msg("the schedule in the files of a majority takes effect")
	}
}

// localZoneNote is the book.Note with the zone that the name Local stands for in this cluster: that
// of the first leader which met the name.
const localZoneNote = "local time zone"

// scheduleChange returns the record that the files' schedule needs next; nil: none.
func scheduleChange(m *book.Market, ofFiles book.Schedule) book.Record {
	record := reference.FollowSchedule(m, ofFiles)
	wanted, isNew := record.(book.Schedule)
	if record == nil {
		wanted, _, _ = m.Schedule()
	}
	if !schedule.IsLocal(wanted.TimeZone) {
		return record
	}
	wanted.TimeZone = m.Note(localZoneNote)
	switch {
	case wanted.TimeZone == "" && schedule.LocalName() == "":
		return record
	case wanted.TimeZone == "":
		return book.Note{Name: localZoneNote, Text: schedule.LocalName()}
	case isNew:
		return reference.FollowSchedule(m, wanted)
	}
	return wanted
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
	wanted := file.Schedule
	if name := l.r.Market().Note(localZoneNote); schedule.IsLocal(wanted.TimeZone) && name != "" {
		wanted.TimeZone = name
	}
	return replicaapi.ScheduleStatus{BeginsAt: c.of.BeginsAt, TimeZone: c.of.TimeZone, NextDay: c.nextDay,
		Waits:       !c.of.decided && (file.BeginsAt != "" || len(file.Rules) > 0),
		FileDiffers: !file.Silent && wanted != c.of.Schedule}
}
