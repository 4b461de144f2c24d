package book

import (
	"slices"
	"time"

	"exchange/book/internal/state"
)

// The schedule says when a day begins, and whose sequence numbers are reset then. The market keeps
// it so that every leader follows the same one. Only a leader turns it into times, since hosts'
// time zone databases may differ: the day still begins with the command NewDay.

// Schedule is the Record that replaces the schedule.
type Schedule struct {
	// BeginsAt is the local time at which a day begins, like "22:00"; empty: only by a command.
	BeginsAt string `record:"begins_at"`
	// TimeZone is the name of the market's zone, like "Europe/Berlin".
	TimeZone string `record:"time_zone"`
	// Reset is the rule of the sessions without a ResetRule: ResetDaily, ResetWeekly or ResetNever.
	Reset string `record:"reset"`
	// WeekBegins is the time.Weekday on which a week begins.
	WeekBegins int64 `record:"week_begins"`
}

// ResetRule is the Record that says when a session's sequence numbers are reset. An empty Reset
// means as in the Schedule. It is refused for a session that a SessionChange has set.
type ResetRule struct {
	Session string `record:"session"`
	Reset   string `record:"reset"`
}

// The rules for resets.
const (
	ResetDaily  = "daily"
	ResetWeekly = "weekly"
	ResetNever  = "never"
)

// The Codes of a NewDay that resets sequence numbers by the sessions' rules. With Code 0 only the
// flag ResetNumbers resets them.
const (
	ScheduledDay  = 'D'
	ScheduledWeek = 'W' // the day also begins a week
)

const (
	// maxZones is how many of its time zones the market remembers.
	maxZones    = 16
	maxZoneName = 255
)

var resetRules = []string{"", ResetDaily, ResetWeekly, ResetNever}

type schedule struct {
	Schedule
	since int64    // when BeginsAt or TimeZone changed last
	zones []string // the oldest first; empty: there is no Schedule
	rules []uint8  // by session: index in resetRules
	// newDay is the Code of the NewDay that is under way.
	newDay byte
}

func (s Schedule) valid() bool {
	_, err := time.Parse("15:04", s.BeginsAt)
	return (s.BeginsAt == "" || err == nil) && len(s.TimeZone) <= maxZoneName &&
		slices.Index(resetRules, s.Reset) > 0 && s.WeekBegins >= 0 && s.WeekBegins < 7
}

func (s Schedule) apply(m *Market) Reason {
	if !s.valid() {
		return MalformedRecord
	}
	old, now := &m.schedule, m.counters.time
	newZone := len(old.zones) == 0 || s.TimeZone != old.TimeZone
	if newZone || s.BeginsAt != old.BeginsAt {
		old.since = now
	}
	if newZone {
		old.zones = append(old.zones[max(0, len(old.zones)+1-maxZones):], s.TimeZone)
	}
	if old.Schedule != s {
		m.reference.countChange(m.rules)
	}
	old.Schedule = s
	return NoReason
}

func (r ResetRule) apply(m *Market) Reason {
	number, known := m.SessionByName(r.Session)
	rule, s := slices.Index(resetRules, r.Reset), &m.schedule
	if !known || rule < 0 || len(s.zones) == 0 {
		return MalformedRecord
	}
	if m.reference.setByRecord(number) {
		return EntryExists
	}
	if m.ResetRule(number) != r.Reset {
		m.reference.countChange(m.rules)
	}
	for len(s.rules) <= int(number) {
		s.rules = append(s.rules, 0)
	}
	s.rules[number] = uint8(rule)
	return NoReason
}

// Schedule returns the schedule in force, and since when its times hold, ns since the Unix epoch.
// decided is false until the log has one.
func (m *Market) Schedule() (s Schedule, since int64, decided bool) {
	return m.schedule.Schedule, m.schedule.since, len(m.schedule.zones) > 0
}

// TimeZones returns the time zones that the market has had, the present one last. Open orders may
// end with a date of any of them. The caller must not change the list.
func (m *Market) TimeZones() []string { return m.schedule.zones }

// ResetRule returns a session's own rule; empty: it has none.
func (m *Market) ResetRule(session uint16) string {
	if int(session) < len(m.sessions.All) && m.reference.setByRecord(session) {
		return m.reference.sessions[session].reset
	}
	if int(session) < len(m.schedule.rules) {
		return resetRules[m.schedule.rules[session]]
	}
	return ""
}

// resetsWithDay reports whether the day that is beginning resets a session's sequence numbers.
func (m *Market) resetsWithDay(session uint16) bool {
	if m.sessions.All[session].IsWeb() {
		return false
	}
	s, rule := &m.schedule, m.ResetRule(session)
	if rule == "" {
		rule = s.Reset
	}
	return m.day.reset || rule == ResetDaily && s.newDay == ScheduledDay ||
		(rule == ResetDaily || rule == ResetWeekly) && s.newDay == ScheduledWeek
}

// beginNewDay notes the Code of a NewDay. Without a schedule the Code has no meaning.
func (s *schedule) beginNewDay(code byte) {
	if len(s.zones) > 0 {
		s.newDay = code
	}
}

func (s *schedule) code(c *state.Codec) {
	c.Values(&s.BeginsAt, &s.TimeZone, &s.Reset, &s.WeekBegins, &s.since, &s.newDay)
	for i := range state.Each[uint8](c, len(s.zones), maxZones, "time zones") {
		c.Values(state.Element(c, &s.zones, i-1))
	}
	rules := state.Sized[uint32](c, s.rules)
	if !c.Reading {
		return
	}
	s.rules = rules
	if !s.valid() || len(s.zones) == 0 || len(rules) > 0 && int(slices.Max(rules)) >= len(resetRules) {
		c.Fail("the schedule")
	}
}
