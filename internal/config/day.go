package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/schedule"
)

// Day holds the settings of the day's change.
type Day struct {
	BeginsAt     string `toml:"begins_at" comment:"The time of the end-of-day rollover, which begins the next trading day, like '22:00'. Empty: only by exchange admin new-day."`
	TimeZone     string `toml:"time_zone" comment:"The time zone of begins_at and the calendars: a name like Europe/Berlin, or UTC. Local and fixed offsets like EST are refused."`
	ResetNumbers bool   `toml:"reset_numbers" comment:"true: at a new day all clients are logged out, and the sequence numbers of their sessions begin at 1. false: sessions continue."`
	WeekBegins   string `toml:"week_begins,omitempty" comment:"The weekday on which sessions with reset_numbers = 'weekly' are reset."`
}

// Schedule returns the schedule that a checked configuration asks for.
func (c *Config) Schedule() schedule.Plan {
	plan := schedule.Plan{Rules: map[string]string{},
		Schedule: book.Schedule{TimeZone: cmp.Or(c.Day.TimeZone, "UTC"), Reset: book.ResetNever}}
	if at, err := c.Day.beginsAt(); err == nil {
		plan.BeginsAt = at.Format("15:04")
	}
	if c.Day.ResetNumbers {
		plan.Reset = book.ResetDaily
	}
	weekday, _ := c.Day.weekBegins()
	plan.WeekBegins = int64(weekday)
	for _, s := range c.FIXSessions {
		plan.Rules[s.Name()] = s.ResetNumbers
	}
	for _, a := range c.OUCHAccounts {
		plan.Rules[a.Username] = a.ResetNumbers
	}
	maps.DeleteFunc(plan.Rules, func(_, rule string) bool { return rule == "" })
	return plan
}

// DayOf returns the settings that ask for a schedule.
func DayOf(s book.Schedule) Day {
	return Day{BeginsAt: s.BeginsAt, TimeZone: s.TimeZone, ResetNumbers: s.Reset == book.ResetDaily,
		WeekBegins: time.Weekday(s.WeekBegins).String()}
}

// Schedule is the inverse of DayOf.
func (d Day) Schedule() book.Schedule { return (&Config{Day: d}).Schedule().Schedule }

// Check says what is wrong with the settings.
func (d Day) Check() error {
	k := &checker{Config: &Config{Day: d}}
	k.day()
	if len(k.found) > 0 {
		return errors.New(k.found[0].Text)
	}
	return nil
}

// CheckZone returns an error if a market must not get the time zone. It is no part of Check,
// because the files and exports of a market that has such a zone must stay usable.
func (d Day) CheckZone() error {
	if err := schedule.CheckZone(d.TimeZone); err != nil {
		return fmt.Errorf("day.time_zone: %w", err)
	}
	return nil
}

func (d *Day) weekBegins() (_ time.Weekday, known bool) {
	return weekday(cmp.Or(d.WeekBegins, "Sunday"))
}

// weekday reads an English name, or its first three letters.
func weekday(name string) (_ time.Weekday, known bool) {
	for day := range time.Weekday(7) {
		if strings.EqualFold(name, day.String()) || strings.EqualFold(name, day.String()[:3]) {
			return day, true
		}
	}
	return time.Sunday, false
}

func (d *Day) beginsAt() (time.Time, error) { return time.Parse("15:04", d.BeginsAt) }

// errNoNextSession: the id of a session does not tell what the next one is.
var errNoNextSession = errors.New("the id of the feed's session has no number at its end that can be raised; name the next one with --feed-session")

// NextSession is the id of the feed's next session: the number at its end is raised by one.
func NextSession(present string) (string, error) {
	text := strings.TrimRight(present, "0123456789")
	digits := present[len(text):]
	number, err := strconv.ParseUint(digits, 10, 64)
	next := fmt.Sprintf("%s%0*d", text, len(digits), number+1)
	if err != nil || len(next) > 10 {
		return "", fmt.Errorf("%w (it is %q)", errNoNextSession, present)
	}
	return next, nil
}

// ScheduledSession is NextSession for the schedule, which has nobody to ask for a name. After an id
// without a number, such as MONDAY, it begins to count.
func ScheduledSession(present string) (string, error) {
	if strings.TrimRight(present, "0123456789") == present {
		return present[:min(len(present), 6)] + "0001", nil
	}
	return NextSession(present)
}

// ValidSession tells whether a text can be the id of a session of the feed.
func ValidSession(id string) bool {
	return len(id) > 0 && len(id) <= 10 && strings.Trim(id,
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789") == ""
}

// FollowsSession tells whether an id is that of a later session: it differs in a higher number at
// its end, or its text comes later.
func FollowsSession(id, present string) bool {
	text, before := strings.TrimRight(id, "0123456789"), strings.TrimRight(present, "0123456789")
	if text != before {
		return text > before
	}
	a, b := strings.TrimLeft(id[len(text):], "0"), strings.TrimLeft(present[len(before):], "0")
	return len(a) > len(b) || len(a) == len(b) && a > b
}

// SessionAfter is the id asked for the session after the present one, or the next one if none is. A
// client that comes back with an old id must not get another day's messages.
func SessionAfter(present, asked string) (string, error) {
	const digits = "0123456789"
	switch {
	case asked == "":
		return NextSession(present)
	case !ValidSession(asked):
		return "", fmt.Errorf("session %q: use 1 to 10 letters and digits", asked)
	case asked == present:
		return "", fmt.Errorf("%s is the feed's current session; name another one", asked)
	case strings.TrimRight(asked, digits) == strings.TrimRight(present, digits) && !FollowsSession(asked, present):
		return "", fmt.Errorf("session %s came before the current one, %s; name a later one", asked, present)
	}
	return asked, nil
}
