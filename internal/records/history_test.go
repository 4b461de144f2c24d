package records

import (
	"testing"
	"time"

	"exchange/internal/config"
)

// A time of an older program's history, and one with the tag.
var (
	untaggedHistory = time.Date(2026, 12, 28, 9, 31, 12, 345_678_901, time.UTC)
	taggedHistory   = time.Date(2026, 12, 28, 9, 31, 12, 345_000_001, time.UTC)
)

// Clients hold these ids across an upgrade.
func TestServedIDsNeverChange(t *testing.T) {
	for history, want := range map[time.Time]string{{}: "DAY0000001", untaggedHistory: "000011uxb7", taggedHistory: "4iatlgrolf"} {
		if got := ServedAs("DAY0000001", history); got != want {
			t.Errorf("since %v: %s, want %s", history, got, want)
		}
	}
}

// Histories begin a moment apart, or by a clock that was set back by years. Days differ only in
// the first letters.
func TestNoSessionIDIsServedTwice(t *testing.T) {
	served := map[string]bool{}
	for _, years := range []int{0, -1, -2, -56} {
		for _, later := range []time.Duration{0, time.Millisecond, time.Second, 7 * time.Second, time.Hour} {
			for _, session := range []string{"A", "DAY0000001", "DAY0000002", "MON0000001", "TUE0000001"} {
				history := taggedHistory.AddDate(years, 0, 0).Add(later)
				id := ServedAs(session, history)
				if served[id] || !config.ValidSession(id) {
					t.Errorf("%s since %v is served as %q", session, history, id)
				}
				served[id] = true
			}
		}
	}
}
