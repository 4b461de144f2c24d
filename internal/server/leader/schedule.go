package leader

import (
	"exchange/book"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
	"exchange/internal/server/peers"
)

// watchPlan proposes the schedule in the configuration files of a majority, if it should replace
// the schedule in the log.
func (l *Leader) watchPlan() {
	plan, agreed := l.planOfMajority()
	var changes []book.Command
	fresh := false
	switch {
	case !agreed:
	case l.r.Market().Behaviour() >= book.ReferenceBehaviour:
		if record := scheduleChange(l.r.Market(), plan.Schedule); record != nil {
			if note, is := record.(book.Note); is && note.Name == localZoneNote {
				l.day.looked = 0 // run again as soon as the note is applied, to propose the schedule
				l.asked = l.r.Market().Index() + 1
			}
			changes, _ = l.r.Market().AppendRecord(nil, record, 0)
			_, fresh = record.(book.Schedule)
		}
	case plan.Hash != l.day.plan:
		var err error
		if changes, err = plan.AppendChanges(nil, l.r.Market()); err != nil {
			return // the cluster version in effect has no schedule
		}
		l.day.plan = plan.Hash
		fresh = len(changes) > 0
	}
	l.queue = append(l.queue, changes...)
	if fresh {
		l.r.Log.Info().Str("begins_at", plan.BeginsAt).Str("time_zone", plan.TimeZone).
			Msg("the schedule in the files of a majority takes effect")
	}
}

// localZoneNote is the name of the book.Note that says which time zone "Local" means in this
// cluster. The first leader that finds "Local" in the schedule stores its own host's time zone in
// that note.
const localZoneNote = "local time zone"

// scheduleChange returns the next record that is needed to bring the files' schedule into effect,
// or nil if none is needed. If the schedule has the time zone "Local", the first record is a note
// with the name of this host's time zone, and the next record is the schedule with that name.
// "Local" stays if the name is unknown.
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

// planOfMajority returns the schedule that the configuration files of a majority have. If no
// majority agrees, it returns this replica's schedule and false.
func (l *Leader) planOfMajority() (plan *peers.Plan, agreed bool) {
	if l.r.Peers() == nil {
		return l.r.Plan(), true
	}
	return l.r.Peers().PlanOfMajority()
}

// clocksReached reports whether a majority of the clocks has reached the given time, which is in ns
// since the Unix epoch. This replica's own time of day must have reached it already.
func (l *Leader) clocksReached(at int64) bool {
	return l.r.Peers() == nil || l.r.ClocksAgree() || l.r.Peers().ClocksReached(at)
}

// ScheduleStatus returns the schedule in effect, and whether this replica's configuration file
// differs from it.
func (l *Leader) ScheduleStatus() replicaapi.ScheduleStatus {
	c, file := &l.shown, l.r.Plan()
	c.update(l)
	wanted := file.Schedule
	if name := l.r.Market().Note(localZoneNote); schedule.IsLocal(wanted.TimeZone) && name != "" {
		wanted.TimeZone = name
	}
	return replicaapi.ScheduleStatus{BeginsAt: c.of.BeginsAt, TimeZone: c.of.TimeZone, NextDay: c.nextDay,
		Waits:       !c.of.committed && (file.BeginsAt != "" || len(file.Rules) > 0),
		FileDiffers: !file.Silent && wanted != c.of.Schedule}
}
