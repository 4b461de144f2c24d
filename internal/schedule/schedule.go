// Package schedule turns the market's schedule of days into times. Package book keeps the
// schedule, but knows no time zone database.
package schedule

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/localtime"
)

// Plan is the schedule that a configuration asks for.
type Plan struct {
	book.Schedule
	// Rules has the reset rules of the sessions that have their own, by the session's name.
	Rules map[string]string
}

// Hash is equal for equal plans.
func (p *Plan) Hash() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d %q", p.BeginsAt, p.TimeZone, p.Reset, p.WeekBegins, p.Rules))
	return fmt.Sprintf("%x", sum[:8])
}

// NextDay returns when the first day after a time begins; 0: the schedule begins none. Times are
// ns since the Unix epoch.
func NextDay(s book.Schedule, zone *time.Location, after int64) int64 {
	if s.BeginsAt == "" {
		return 0
	}
	return next(s.BeginsAt, zone, after, func(time.Weekday) bool { return true })
}

// NextWeek returns when the first week after a time begins: with the day that begins on the
// schedule's weekday, or at midnight if the schedule begins no days.
func NextWeek(s book.Schedule, zone *time.Location, after int64) int64 {
	return next(cmp.Or(s.BeginsAt, "00:00"), zone, after,
		func(d time.Weekday) bool { return d == time.Weekday(s.WeekBegins) })
}

// LastPassed returns the last date and time of day at which the schedule has begun a day, up to a
// given moment, as a time in UTC. Without a time of day it returns the last midnight, as NextWeek
// counts.
func LastPassed(s book.Schedule, zone *time.Location, now int64) time.Time {
	at, _ := time.Parse("15:04", cmp.Or(s.BeginsAt, "00:00"))
	year, month, day := time.Unix(0, now).In(zone).Date()
	for day++; ; day-- {
		local := time.Date(year, month, day, at.Hour(), at.Minute(), 0, 0, time.UTC)
		if localtime.In(local, zone).UnixNano() <= now {
			return local
		}
	}
}

// next returns the first local time of day after a time, on a weekday that is wanted. Each date
// gives one moment, even if a change of summer time skips or repeats the time of day.
func next(timeOfDay string, zone *time.Location, after int64, wanted func(time.Weekday) bool) int64 {
	at, _ := time.Parse("15:04", timeOfDay) // checked by the configuration and by the book
	year, month, day := time.Unix(0, after).In(zone).Date()
	for day--; ; day++ {
		local := time.Date(year, month, day, at.Hour(), at.Minute(), 0, 0, time.UTC)
		if begins := localtime.In(local, zone).UnixNano(); begins > after && wanted(local.Weekday()) {
			return begins
		}
	}
}

// AfterSkippedCloses returns when a day begins that is scheduled for a time. That is later only if
// summer time has skipped a close before it, and has so moved that close behind it.
func AfterSkippedCloses(at int64, zone *time.Location, calendars func() []book.Calendar) (begins int64) {
	_, offset := time.Unix(0, at).In(zone).Zone()
	_, before := time.Unix(0, at).Add(-3 * time.Hour).In(zone).Zone()
	skipped := int64(offset-before) * int64(time.Second)
	begins = at
	if skipped <= 0 {
		return begins
	}
	for _, k := range calendars() {
		is, _ := k.PhaseAt(at, zone)
		byTheClock, since := k.PhaseAt(at, time.FixedZone("", offset))
		if byTheClock == book.PhaseClosed && is != book.PhaseClosed {
			begins = max(begins, since+skipped)
		}
	}
	return begins
}
