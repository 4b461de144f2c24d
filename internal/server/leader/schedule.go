package leader

import (
	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
	"exchange/internal/server/peers"
)

// watchPlan gives a market that has no schedule the one in the configuration files of a majority of
// the voters. After that, only commands change the schedule, except that a stored zone "Local" gets
// its name.
//
// The files of `config init` ask for no schedule, but the sessions' own reset rules hold only under
// one. So the first such rule brings the default schedule into effect.
func (l *Leader) watchPlan() {
	if l.editor != nil && len(l.editor.unapplied()) > 0 {
		return // those changes may include a schedule, which a later one would replace
	}
	plan, agreed := l.planOfMajority()
	_, _, hasSchedule := l.r.Market().Schedule()
	needsDefault := !hasSchedule && plan.Silent && hasResetRules(l.r.Market())
	if !hasSchedule && !agreed && !needsDefault {
		return
	}
	record := scheduleChange(l.r.Market(), plan.Schedule)
	switch r := record.(type) {
	case nil:
		return
	case book.Note:
		l.day.looked = 0 // run again as soon as the time zone is stored, to propose the schedule
		l.asked = l.r.Market().Index() + 1
	case book.Schedule:
		message := "the schedule in the files of a majority takes effect"
		if hasSchedule {
			message = "the time zone Local is replaced by the name of the leader's zone"
		}
		l.r.Log.Info().Str("begins_at", r.BeginsAt).Str("time_zone", r.TimeZone).Msg(message)
	}
	l.queue, _ = l.r.Market().AppendRecord(l.queue, record, 0)
}

// hasResetRules reports whether any session is to be reset daily or weekly by a rule of its own.
func hasResetRules(m *book.Market) bool {
	for session := uint16(1); int(session) <= m.NumSessions(); session++ {
		if rule := m.ResetRule(session); rule == book.ResetDaily || rule == book.ResetWeekly {
			return true
		}
	}
	return false
}

// localZoneNote is the name of the book.Note that says which time zone "Local" means in this
// cluster. The first leader that finds "Local" in the schedule stores its own host's time zone in
// that note.
const localZoneNote = "local time zone"

// scheduleChange returns the next change that is needed to bring a market's first schedule,
// ofFiles, into effect. It returns nil if none is needed.
//
// A schedule with the time zone "Local" takes two changes. The first is a book.Note with the name
// of this host's time zone. The second is the schedule with that name in place of "Local". If the
// name is unknown, the schedule keeps "Local".
func scheduleChange(m *book.Market, ofFiles book.Schedule) book.Record {
	wanted, _, decided := m.Schedule()
	if !decided {
		wanted = ofFiles
	}
	switch zone := m.Note(localZoneNote); {
	case !schedule.IsLocal(wanted.TimeZone):
	case zone != "":
		wanted.TimeZone = zone
		return wanted
	case schedule.LocalName() != "":
		return book.Note{Name: localZoneNote, Text: schedule.LocalName()}
	}
	if decided {
		return nil
	}
	return wanted
}

// planOfMajority returns the schedule that the configuration files of a majority have. If no
// majority agrees, it returns this replica's schedule and false.
//
// Files whose time zone is refused count as files without a schedule. They were edited after the
// bootstrap, which checks the zone. But a cluster without journals bootstraps itself from its old
// files at each start, and must keep its hours.
func (l *Leader) planOfMajority() (plan *peers.Plan, agreed bool) {
	plan, agreed = l.r.Plan(), true
	if l.r.Peers() != nil {
		plan, agreed = l.r.Peers().PlanOfMajority()
	}
	if schedule.CheckZone(plan.TimeZone) != nil && l.r.Config.JournalDir() != "" {
		return &peers.Plan{Plan: new(config.Config).Schedule(), Silent: true}, false
	}
	return plan, agreed
}

// clocksReached reports whether the clocks of a majority of the voters have reached the given time,
// which is in ns since the Unix epoch. The caller must have checked that this replica's own clock
// has reached it. The other clocks are consulted only until a majority has confirmed this replica's
// clock (Replica.ClocksAgree), and never in a simulation.
func (l *Leader) clocksReached(at int64) bool {
	return l.r.Peers() == nil || l.r.ClocksAgree() || l.r.Peers().ClocksReached(at)
}

// ScheduleStatus returns the schedule in effect, and whether this replica's configuration file
// differs from it. A file that is merely older than a command does not count.
func (l *Leader) ScheduleStatus() replicaapi.ScheduleStatus {
	c, file := &l.shown, l.r.Plan()
	c.update(l)
	wanted := file.Schedule
	if name := l.r.Market().Note(localZoneNote); schedule.IsLocal(wanted.TimeZone) && name != "" {
		wanted.TimeZone = name
	}
	return replicaapi.ScheduleStatus{BeginsAt: c.of.BeginsAt, TimeZone: c.of.TimeZone, NextDay: c.nextDay,
		Waits:       !c.of.committed && (file.BeginsAt != "" || len(file.Rules) > 0),
		FileDiffers: !file.Silent && wanted != c.of.Schedule && !reference.ScheduleIsCommanded(l.r.Market())}
}
