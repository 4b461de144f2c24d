package server

import (
	"errors"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/schedule"
)

const (
	// dayEvery is how often the leader compares the rules and the schedule with the replicas', ns.
	dayEvery = int64(time.Second)
	// clocksPatience is how long a day that is due waits for the clocks of the other replicas.
	clocksPatience = int64(10 * time.Second)
)

// errClocksDiffer: one clock alone does not begin a day.
var errClocksDiffer = errors.New("no majority of the replicas' clocks agrees on the time: set the hosts' clocks")

// dayWatch is what a leader needs to begin days by the schedule.
type dayWatch struct {
	calendar
	looked int64  // when the rules and the schedule were compared, monotonic ns
	plan   string // hash of the plan that was found to be in force
	due    int64  // since when the next day waits for clocks, monotonic ns; 0: it does not
	stuck  bool   // the next day cannot begin, and the log says why
}

// calendar has the next times of a schedule, ns since the Unix epoch.
type calendar struct {
	of                calendarSource
	nextDay, nextWeek int64 // nextDay 0: none
	zone              *time.Location
	unknownZone       error
}

type calendarSource struct {
	book.Schedule
	decided      bool // the log has the schedule; otherwise it is the files'
	began, since int64
}

// update follows the market's schedule and its day.
func (c *calendar) update(r *Replica) (changed bool) {
	of := calendarSource{began: r.market.DayBegan()}
	if of.Schedule, of.since, of.decided = r.market.Schedule(); !of.decided {
		plan, _ := r.planOfMajority()
		of.Schedule = plan.Schedule
	}
	if planted("a changed schedule holds for the past") {
		of.since = 0
	}
	if of == c.of {
		return false
	}
	zone, err := schedule.LoadZone(of.TimeZone)
	if planted("the schedule ignores summer time") {
		zone = time.FixedZone(time.Unix(0, of.since).In(zone).Zone())
	}
	*c = calendar{of: of, zone: zone, unknownZone: err, nextWeek: schedule.NextWeek(of.Schedule, zone, of.began)}
	if of.began != 0 {
		c.nextDay = schedule.NextDay(of.Schedule, zone, max(of.began, of.since))
	}
	return true
}

// holdsOrders tells whether clients' commands must wait, because they belong to the next day.
func (d *dayWatch) holdsOrders(wall func() int64) bool {
	return d.nextDay != 0 && !d.stuck && wall() >= d.nextDay && !planted("orders are taken while a day is due")
}

// followSchedule updates the leader's calendar, and the zones by which gateways read dates.
func (l *leadership) followSchedule(r *Replica) {
	if !l.day.update(r) {
		return
	}
	l.day.due, l.day.stuck = 0, false
	names := r.market.TimeZones()
	if len(names) == 0 {
		names = []string{l.day.of.TimeZone}
	}
	zones := make([]*time.Location, len(names))
	for i, name := range names {
		zones[i], _ = schedule.LoadZone(name)
	}
	r.entry.Directory().SetTimeZones(zones)
	if err := l.day.unknownZone; err != nil {
		r.log.Error().Err(err).Int("replica", r.cfg.ID).
			Msg("this host does not know the market's time zone, and uses UTC; install the time zone database (tzdata)")
	}
}

// beginDueDay proposes the next day if its time has come. busy: it is proposed, or waits for the
// clocks of the other replicas.
func (l *leadership) beginDueDay(r *Replica, now int64) (busy bool) {
	l.followSchedule(r)
	d := &l.day
	if d.nextDay == 0 || r.host.wall() < d.nextDay || r.market.NextDay() != "" {
		return false
	}
	session, err := config.ScheduledSession(r.market.FeedSession())
	if err == nil {
		err = d.unknownZone
	}
	if err == nil && !r.clocksReached(d.nextDay) {
		if d.due == 0 {
			d.due = now
		}
		if now-d.due < clocksPatience {
			return true // the other replicas have not been asked yet
		}
		err = errClocksDiffer
	}
	if err != nil {
		if !d.stuck {
			r.log.Error().Err(err).Msg("the next day cannot begin by the schedule; use exchange admin new-day")
		}
		d.stuck = true
		return false
	}
	l.closeBeforeDay(r)
	l.queue = append(l.queue, admin.ScheduledDay(session))
	return true
}

// chooseResets completes a NewDay that resets sequence numbers by the schedule, at the moment when
// it is proposed.
func (l *leadership) chooseResets(r *Replica, c *book.Command) {
	l.followSchedule(r)
	switch of := &l.day.of; {
	case c.Code != book.ScheduledDay:
	case !of.decided: // the rules in force can reset only all sessions
		*c = admin.NewDay(name(c.ClientID), of.Reset == book.ResetDaily)
	case max(r.lastTime, r.host.wall()) >= l.day.nextWeek:
		c.Code = book.ScheduledWeek
	}
}

// watchRules raises the behaviour when all replicas know a newer one, and keeps the bounds and the
// schedule as the replicas' files say.
func (l *leadership) watchRules(r *Replica, now int64) {
	if now-l.day.looked < dayEvery {
		return
	}
	l.day.looked = now
	if r.peers == nil {
		l.watchPlan(r)
	} else if known := r.peers.KnownByAll(); known > r.market.Behaviour() {
		r.log.Info().Int("replica", r.cfg.ID).Int("behaviour",
			known).Msg("all replicas know a newer behaviour; it comes into force")
		l.queue = append(l.queue, book.Command{Kind: book.RaiseBehaviour, Code: byte(known),
			ClientID: clientID(r.outbox.FeedSession())})
		l.watchBounds(r, known)
		l.asked, l.day.looked = r.market.Index()+uint64(len(l.queue)), 0 // the schedule follows at once
	} else {
		l.watchBounds(r, r.market.Behaviour())
		l.watchPlan(r)
	}
}
