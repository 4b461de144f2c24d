package admin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/reference"
	"exchange/internal/schedule"
)

// previewRollover asks for a yes if a new time or time zone skips the pending rollover.
func (e *edit) previewRollover(planned []reference.Change) error {
	at := slices.IndexFunc(planned, func(c reference.Change) bool {
		return c.Kind == reference.Schedule && c.Action() == "change"
	})
	if at < 0 {
		return nil
	}
	to, _ := planned[at].Record().(book.Schedule)
	return e.editor.Look(func(m *book.Market) {
		if skipped := skippedRollover(m, to); skipped != "" {
			e.answer.NeedsYes = strings.TrimSuffix(skipped+", and "+e.answer.NeedsYes, ", and ")
		}
	})
}

// skippedRollover describes the pending rollover if its date's rollover lies in the past by a new
// schedule. Otherwise it returns an empty text.
func skippedRollover(m *book.Market, to book.Schedule) string {
	from, since, _ := m.Schedule()
	keepsTime := to.BeginsAt == from.BeginsAt && to.TimeZone == from.TimeZone
	if keepsTime || from.BeginsAt == "" || to.BeginsAt == "" || m.DayBegan() == 0 {
		return ""
	}
	oldZone := schedule.Zone(m)
	newZone, _ := schedule.LoadZone(to.TimeZone) // It was checked with the plan.
	pending := schedule.NextDay(from, oldZone, max(m.DayBegan(), m.LastRollover(oldZone), since))
	date := schedule.LastPassed(from, oldZone, pending).Format(time.DateOnly)
	if schedule.LastPassed(to, newZone, m.Time()).Format(time.DateOnly) < date {
		return ""
	}
	next := time.Unix(0, schedule.NextDay(to, newZone, m.Time())).In(newZone)
	return fmt.Sprintf("the rollover of %s would lie in the past and be skipped (the next one would be at %s)",
		date, next.Format("2006-01-02 15:04 MST"))
}
