package leader

import (
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/planted"
	"exchange/internal/schedule"
	"exchange/internal/server/peers"
)

const (
	// dayEvery is how often the leader compares the rules and the schedule with the replicas', ns.
	dayEvery = int64(time.Second)
	// clocksTimeout is how long a day that is due waits for the clocks of the other replicas.
	clocksTimeout = int64(10 * time.Second)
)

// dayWatch is what a leader needs to begin days by the schedule.
type dayWatch struct {
	calendar
	looked  int64  // when the rules and the schedule were compared, monotonic ns
	plan    string // hash of the plan that was found to be in effect
	due     int64  // since when the next day waits for clocks, monotonic ns; 0: it does not
	stuck   bool   // the next day cannot begin, and the log says why
	closing closing
}

// calendar has the next times of a schedule, ns since the Unix epoch.
type calendar struct {
	of                calendarSource
	nextDay, nextWeek int64 // nextDay 0: none
	zone              *time.Location
	unknownZone       error
	// scheduled is nextDay by the schedule alone, and revision that of the calendars which it waits
	// for.
	scheduled int64
	revision  uint64
}

type calendarSource struct {
	book.Schedule
	decided      bool // the log has the schedule; otherwise it is the files'
	began, since int64
}

// update follows the market's schedule and its day.
func (c *calendar) update(l *Leader) (changed bool) {
	of := calendarSource{began: l.r.Market().DayBegan()}
	of.Schedule, of.since, of.decided = l.r.Market().Schedule()
	if !of.decided {
		plan, _ := l.planOfMajority()
		of.Schedule = plan.Schedule
	}
	if planted.Bug("a changed schedule holds for the past") {
		of.since = 0
	}
	if of == c.of {
		c.followCalendars(l.r.Market())
		return false
	}
	zone, err := schedule.LoadZone(of.TimeZone)
	if planted.Bug("the schedule ignores summer time") {
		zone = time.FixedZone(time.Unix(0, of.since).In(zone).Zone())
	}
	*c = calendar{of: of, zone: zone, unknownZone: err, nextWeek: schedule.NextWeek(of.Schedule, zone, of.began)}
	if of.began != 0 {
		c.scheduled = schedule.NextDay(of.Schedule, zone, max(of.began, of.since))
	}
	c.followCalendars(l.r.Market())
	return true
}

func (c *calendar) followCalendars(m *book.Market) {
	if revision := m.ReferenceRevision(); revision != c.revision && c.scheduled != 0 {
		c.revision, c.nextDay = revision, schedule.AfterSkippedCloses(c.scheduled, c.zone, m.Calendars)
	}
}

// holdsOrders reports whether clients' commands must wait, because they belong to the next day.
func (d *dayWatch) holdsOrders(wall func() int64) bool {
	return d.nextDay != 0 && !d.stuck && wall() >= d.nextDay && !planted.Bug("orders are taken while a day is due")
}

// FollowSchedule updates the leader's calendar, and the zones by which gateways read dates.
func (l *Leader) FollowSchedule() {
	if !l.day.update(l) {
		return
	}
	l.day.due, l.day.stuck = 0, false
	names := l.r.Market().TimeZones()
	if len(names) == 0 {
		names = []string{l.day.of.TimeZone}
	}
	zones := make([]*time.Location, len(names))
	for i, name := range names {
		zones[i], _ = schedule.LoadZone(name)
	}
	l.r.SetTimeZones(zones)
	if err := l.day.unknownZone; err != nil {
		l.r.Log.Error().Err(err).
			Msg("this host does not know the market's time zone, and uses UTC; install the time zone database (tzdata)")
	}
}

// beginDueDay proposes the next day if its time has come. busy: it is proposed, or waits for the
// clocks of the other replicas.
func (l *Leader) beginDueDay(now int64) (busy bool) {
	l.FollowSchedule()
	d := &l.day
	if d.nextDay == 0 || l.r.Wall() < d.nextDay || l.r.Market().NextDay() != "" {
		return false
	}
	session, err := config.ScheduledSession(l.r.Market().FeedSession())
	if err == nil {
		err = d.unknownZone
	}
	if err == nil && !l.clocksReached(d.nextDay) {
		if d.due == 0 {
			d.due = now
		}
		if now-d.due < clocksTimeout {
			return true // the other replicas have not been asked yet
		}
		err = peers.ErrClocksDiffer
	}
	if err != nil {
		if !d.stuck {
			l.r.Log.Error().Err(err).Msg("the next day cannot begin by the schedule; use exchange admin new-day")
		}
		d.stuck = true
		return false
	}
	if l.closeBeforeDay() {
		l.queue = append(l.queue, admin.ScheduledDay(session))
	}
	return true
}

// chooseResets completes a NewDay that resets sequence numbers by the schedule, at the moment when
// it is proposed.
func (l *Leader) chooseResets(c *book.Command) {
	l.FollowSchedule()
	switch of := &l.day.of; {
	case c.Code != book.ScheduledDay:
	case !of.decided: // the rules in effect can reset only all sessions
		*c = admin.NewDay(name(c.ClientID), of.Reset == book.ResetDaily)
	case max(l.r.LastTime(), l.r.Wall()) >= l.day.nextWeek:
		c.Code = book.ScheduledWeek
	}
}
