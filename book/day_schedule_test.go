package book

import (
	"fmt"
	"slices"
	"testing"
)

var scheduleLimits = Limits{Sessions: 4, Participants: 1}

// scheduled returns a market with the sessions USUAL, DAILY, WEEKLY and NEVER. The second argument
// is the schedule's default rule for resetting sequence numbers, which the session USUAL follows.
// Each other session has the rule that its name says.
func scheduled(t *testing.T, usual string) *Market {
	m := InitialMarket(scheduleLimits)
	m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion, ClientID: name("DAY0")}, nil)
	m.Apply(&Command{Kind: AddParticipant, ClientID: name("FIRM")}, nil)
	decide(t, m, 1, Schedule{BeginsAt: "22:00", TimeZone: "UTC", Reset: usual})
	for _, r := range []ResetRule{{"USUAL", ""}, {"DAILY", ResetDaily}, {"WEEKLY", ResetWeekly}, {"NEVER", ResetNever}} {
		m.Apply(&Command{Kind: AddSession, ClientID: name(r.Session), OrigID: name("FIRM"), Protocol: FIX}, nil)
		decide(t, m, 1, r)
	}
	return m
}

// decide applies an operator's change (a Record) at the given time. It returns the reject reason,
// or NoReason if the change was accepted.
func decide(t *testing.T, m *Market, at int64, r Record) (why Reason) {
	t.Helper()
	parts, err := m.AppendRecord(nil, r, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range parts {
		c.Time = at
		for _, e := range m.Apply(&c, nil) {
			why = e.Reason
		}
	}
	return why
}

func TestNewDayResetsByTheSessionsRules(t *testing.T) {
	for _, c := range []struct {
		usual       string
		code, flags byte
		want        string
	}{
		{ResetNever, ScheduledDay, 0, "[DAILY]"},
		{ResetNever, ScheduledWeek, 0, "[DAILY WEEKLY]"},
		{ResetDaily, ScheduledDay, 0, "[USUAL DAILY]"},
		{ResetWeekly, ScheduledDay, 0, "[DAILY]"},
		{ResetWeekly, ScheduledWeek, 0, "[USUAL DAILY WEEKLY]"},
		{ResetDaily, 0, 0, "[]"},
		{ResetNever, 0, ResetNumbers, "[USUAL DAILY WEEKLY NEVER]"},
	} {
		m := scheduled(t, c.usual)
		for session := uint16(1); session <= 4; session++ {
			m.Apply(&Command{Kind: Logon, Session: session, InSeq: 1, Seconds: 30}, nil)
		}
		restored, err := RestoreMarket(scheduleLimits, m.AppendSnapshot(nil))
		if err != nil || restored.Hash() != m.Hash() {
			t.Fatalf("the snapshot gives another market: %v", err)
		}
		restored.Apply(&Command{Kind: NewDay, ClientID: name("DAY1"), Code: c.code, Flags: c.flags}, nil)
		var reset []string
		for session := uint16(1); session <= 4; session++ {
			if s := restored.Session(session); s.NextIn == 1 {
				reset = append(reset, s.Name)
			} else if !s.Connected {
				t.Errorf("%+v: %s keeps its sequence numbers, and loses its connection", c, s.Name)
			}
		}
		if fmt.Sprint(reset) != c.want {
			t.Errorf("%+v: reset are %v", c, reset)
		}
	}
}

func TestScheduleHoldsSinceItsTimesChanged(t *testing.T) {
	m := scheduled(t, ResetNever)
	for _, c := range []struct {
		at, since int64
		schedule  Schedule
		why       Reason
	}{
		{2, 1, Schedule{"22:00", "UTC", ResetDaily, 1}, NoReason},
		{3, 3, Schedule{"17:00", "UTC", ResetDaily, 1}, NoReason},
		{4, 4, Schedule{"17:00", "Asia/Tokyo", ResetDaily, 1}, NoReason},
		{5, 4, Schedule{"25:00", "UTC", ResetDaily, 1}, MalformedRecord},
		{6, 4, Schedule{"17:00", "UTC", "", 1}, MalformedRecord},
		{7, 4, Schedule{"17:00", "UTC", ResetDaily, 7}, MalformedRecord},
	} {
		why := decide(t, m, c.at, c.schedule)
		if _, since, _ := m.Schedule(); why != c.why || since != c.since {
			t.Errorf("%+v: %v, since %d", c, why, since)
		}
	}
	if got := m.TimeZones(); !slices.Equal(got, []string{"UTC", "Asia/Tokyo"}) {
		t.Errorf("the zones are %v", got)
	}
	for _, r := range []ResetRule{{"NOBODY", ResetDaily}, {"DAILY", "hourly"}} {
		if decide(t, m, 8, r) != MalformedRecord {
			t.Errorf("%+v is taken", r)
		}
	}
	for i := range 2 * maxZones {
		decide(t, m, 9, Schedule{TimeZone: fmt.Sprint("Zone", i), Reset: ResetNever})
	}
	if _, err := RestoreMarket(scheduleLimits, m.AppendSnapshot(nil)); err != nil || len(m.TimeZones()) != maxZones {
		t.Errorf("%d zones are kept: %v", len(m.TimeZones()), err)
	}
}
