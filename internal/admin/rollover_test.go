package admin

import (
	"strings"
	"testing"
	"time"

	"exchange/book"
)

func TestAChangeThatSkipsThePendingRolloverNeedsAYes(t *testing.T) {
	const made = "1 change made"
	const skipped = "the rollover of 2027-01-11 would lie in the past and be skipped (the next one would be at "
	now := time.Date(2027, 1, 11, 16, 30, 0, 0, time.UTC)
	for _, c := range []struct{ before, request, file, says string }{
		{"17:00", "schedule/change?time_zone=Africa/Lagos", "", skipped + "2027-01-12 17:00 WAT)"},
		{"17:00", "schedule/change?begins_at=16:00", "", skipped + "2027-01-12 16:00 UTC)"},
		{"17:00", "apply", "earlier", skipped + "2027-01-12 16:00 UTC)"},
		{"17:00", "schedule/change?begins_at=16:00&yes=true", "", made},
		{"17:00", "schedule/change?begins_at=16:45", "", made},
		{"17:00", "schedule/change?time_zone=America/New_York", "", made},
		{"17:00", "schedule/change?begins_at=", "", made},
		{"17:00", "schedule/change?reset_numbers=true", "", made},
		{"16:15", "schedule/change?begins_at=16:00", "", made},
		{"16:15", "schedule/change?time_zone=Africa/Lagos", "", made},
		{"", "schedule/change?begins_at=16:00", "", made},
	} {
		s := traded(t)
		s.texts = map[string]string{"earlier": "[day]\nbegins_at = '16:00'\n"}
		day := NewDay("TODAY", false)
		day.Time = now.UnixNano()
		s.r.apply(day)
		if _, err := s.r.Decide([]book.Record{book.Schedule{BeginsAt: c.before, TimeZone: "UTC", Reset: book.ResetNever}}); err != nil {
			t.Fatal(err)
		}
		said := s.ask(c.request, strings.Fields(c.file))
		if !strings.Contains(said, c.says) || strings.HasPrefix(said, "error") == (c.says == made) {
			t.Errorf("%+v: %s", c, said)
		}
	}
}
