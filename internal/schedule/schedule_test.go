package schedule

import (
	"testing"
	"time"
	_ "time/tzdata"

	"exchange/book"
)

func TestNextDayAndWeek(t *testing.T) {
	for _, c := range []struct{ zone, at, after, day, week string }{ // times are UTC; weeks begin on Sunday
		{"UTC", "22:00", "2026-12-01 21:59", "2026-12-01 22:00", "2026-12-06 22:00"},
		{"UTC", "22:00", "2026-12-06 22:00", "2026-12-07 22:00", "2026-12-13 22:00"},
		{"America/New_York", "23:00", "2026-12-07 03:00", "2026-12-07 04:00", "2026-12-07 04:00"},
		{"Pacific/Auckland", "06:00", "2026-12-05 16:00", "2026-12-05 17:00", "2026-12-05 17:00"},
		{"Europe/Berlin", "02:30", "2026-03-28 12:00", "2026-03-29 01:30", "2026-03-29 01:30"}, // skipped
		{"Europe/Berlin", "02:30", "2026-10-24 12:00", "2026-10-25 00:30", "2026-10-25 00:30"}, // twice
		{"Europe/Berlin", "02:30", "2026-10-25 00:30", "2026-10-26 01:30", "2026-11-01 01:30"},
		{"America/Santiago", "00:00", "2026-09-05 12:00", "2026-09-06 04:00", "2026-09-06 04:00"},
		{"America/New_York", "00:00", "2040-12-31 00:00", "2040-12-31 05:00", "2041-01-06 05:00"},
		{"Asia/Tokyo", "", "2026-12-01 00:00", "1970-01-01 00:00", "2026-12-05 15:00"},
	} {
		const layout = "2006-01-02 15:04"
		zone, err := LoadZone(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		after, _ := time.Parse(layout, c.after)
		s := book.Schedule{BeginsAt: c.at}
		day := time.Unix(0, NextDay(s, zone, after.UnixNano())).UTC().Format(layout)
		week := time.Unix(0, NextWeek(s, zone, after.UnixNano())).UTC().Format(layout)
		if day != c.day || week != c.week {
			t.Errorf("%+v: day %s, week %s", c, day, week)
		}
	}
}

func TestADayWaitsForACloseThatSummerTimeSkips(t *testing.T) {
	zone, err := LoadZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	const hour = 3600
	night := func() []book.Calendar {
		return []book.Calendar{{OpeningCall: 17 * hour, Continuous: 17 * hour, ClosingCall: 26 * hour, Close: 26*hour + hour/2}}
	}
	for day, late := range map[int]time.Duration{27: 0, 28: 30 * time.Minute, 29: 0} {
		at := time.Date(2027, 3, day, 3, 0, 0, 0, zone).UnixNano()
		if got := time.Duration(AfterSkippedCloses(at, zone, night) - at); got != late {
			t.Errorf("March %d begins %v late, want %v", day, got, late)
		}
	}
}
