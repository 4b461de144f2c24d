package simulate

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"
	_ "time/tzdata" // a seed gives the same run on a host without the time zone database

	"exchange/book"
	"exchange/internal/config"
)

// calendar is the schedule of a seed with several days. Its run begins on the Friday before a
// change of summer time in Berlin. The calendar works out the times by itself, without a time zone
// database, so that it is a check of the exchange's schedule.
type calendar struct {
	rng    *rand.Rand
	nights int // how often the day changes, unless faults put a change off

	shift         time.Time     // when the clocks are changed
	before, after time.Duration // the zone's offsets from UTC
	// beginsAt is the time since local midnight that is in force, and wanted the one that the
	// operator has asked for.
	beginsAt, wanted time.Duration
	weekBegins       time.Weekday
	resets           bool     // day.reset_numbers
	rules            []string // by client: its own reset_numbers
	// resetsOnLogon is the client, from 1, that sends ResetSeqNumFlag with each Logon; 0: none
	// does.
	resetsOnLogon int
}

// timesOfDay are when days begin. A change of summer time skips 02:30, or repeats it.
var timesOfDay = [...]time.Duration{0, 150 * time.Minute, 22 * time.Hour}

// drawDays gives several days to most of the seeds with small pieces. It draws from a source of
// its own, so that the other seeds stay as they are.
func (p *plan) drawDays(seed uint64, o *Options) {
	rng := rand.New(rand.NewPCG(seed, 0x6461))
	if o.Small || o.only != nil || p.pieces == 0 || rng.IntN(3) == 0 {
		return
	}
	c := &calendar{
		rng: rng, nights: 2 + rng.IntN(3), resets: rng.IntN(3) > 0, weekBegins: time.Weekday((6 + rng.IntN(3)) % 7),
		shift: time.Date(2024, time.March, 31, 1, 0, 0, 0, time.UTC), before: time.Hour, after: 2 * time.Hour,
		beginsAt: timesOfDay[rng.IntN(len(timesOfDay))],
	}
	c.wanted = c.beginsAt
	if rng.IntN(2) == 0 {
		c.shift, c.before, c.after = time.Date(2024, time.October, 27, 1, 0, 0, 0, time.UTC), c.after, c.before
	}
	if rng.IntN(4) == 0 {
		c.resetsOnLogon = 1
	}
	if rng.IntN(2) == 0 {
		p.clients++
		p.copies = p.clients - p.accounts
	}
	ownRules := rng.IntN(2) == 0
	for range p.clients {
		rule := ""
		if ownRules {
			rule = [...]string{"", book.ResetDaily, book.ResetWeekly, book.ResetWeekly, book.ResetNever}[rng.IntN(5)]
		}
		c.rules = append(c.rules, rule)
	}
	if rng.IntN(3) == 0 {
		p.pieces = 64 // a day's orders end with one command
	}
	p.days, p.requests, p.limits.ReportsPerSession = c, p.requests+4*c.nights, 4096
}

// start is the time of day at which the run begins: Friday noon.
func (c *calendar) start() int64 { return c.shift.Add(-37 * time.Hour).UnixNano() }

// settings are the table [day] of the configuration.
func (c *calendar) settings() config.Day {
	return config.Day{
		BeginsAt: clockTime(c.wanted), TimeZone: "Europe/Berlin", ResetNumbers: c.resets, WeekBegins: c.weekBegins.String(),
	}
}

func clockTime(d time.Duration) string {
	return fmt.Sprintf("%02d:%02d", d/time.Hour, d%time.Hour/time.Minute)
}

// next returns when the first day after a time is due, and its local weekday. A local time that
// comes twice counts the first time. One that is skipped counts as if the clocks had not been
// changed.
func (c *calendar) next(after int64) (due int64, weekday time.Weekday) {
	for date := c.shift.Truncate(24*time.Hour).AddDate(0, 0, -3); ; date = date.AddDate(0, 0, 1) {
		local := date.Add(c.beginsAt)
		at := local.Add(-c.before)
		if changed := local.Add(-c.after); !at.Before(c.shift) && !changed.Before(c.shift) {
			at = changed
		}
		if at.UnixNano() > after {
			return at.UnixNano(), date.Weekday()
		}
	}
}

// resetsClient tells whether the schedule resets a client's sequence numbers with a day that begins
// now, when the day before began then.
func (c *calendar) resetsClient(client int, then, now int64) bool {
	common := book.ResetNever
	if c.resets {
		common = book.ResetDaily
	}
	rule := cmp.Or(c.rules[client], common)
	for due, weekday := c.next(then); rule == book.ResetWeekly && due <= now; due, weekday = c.next(due) {
		if weekday == c.weekBegins {
			return true
		}
	}
	return rule == book.ResetDaily
}
