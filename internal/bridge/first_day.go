package bridge

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"exchange/internal/cli/shell"
	"exchange/internal/export"
	"exchange/internal/records"
)

// start is the first command that gets messages: the first one from the entry on that is of the
// day, if that is set.
type start struct {
	entry uint64
	day   *records.Day
}

var dateShape = regexp.MustCompile(`^\d+-\d+-\d+$`)

func checkDay(day string) error {
	if _, err := time.Parse(time.DateOnly, day); err != nil && dateShape.MatchString(day) {
		return usagef("--from-day %s: there is no such date; write it like 2027-01-31", day)
	}
	return nil
}

// firstDay finds where an empty stream begins. Replicas may keep different days, so all are asked
// unless the first one has the day.
func (b *bridge) firstDay(ctx context.Context) (start, error) {
	if b.start != nil {
		return *b.start, nil
	}
	oldest := b.FromDay == "" || b.FromDay == export.AllDays
	var best *records.Day
	var name string
	var failure error
	var kept records.Head // of the replica that has the day
	for asked := 0; asked < len(b.source.addresses) && (best == nil || oldest && best.First > 1); asked++ {
		if asked > 0 {
			b.source.turn()
		}
		err := b.source.ask(ctx, records.AskDays, 1, func(h *records.Head, _ *bufio.Reader) error {
			if len(h.Days) == 0 {
				return errors.New("it has no day yet")
			}
			day := &h.Days[0]
			if !oldest {
				day, failure = chooseDay(h, b.FromDay, time.Now())
			}
			if day != nil && (best == nil || day.First < best.First) {
				best, name, kept = day, records.ServedAs(day.Session, h.History), *h
			}
			return nil
		})
		if err != nil {
			return start{}, err
		}
	}
	if best == nil {
		return start{}, failure
	}
	if !b.stream.emptied {
		b.notices.note("stream %s has no message yet; the bridge begins with the day %s, at entry %d of the log", b.Stream, name, best.First)
	} else if err := b.checkRefill(best, name, &kept); err != nil {
		return start{}, err
	}
	b.start = &start{best.First, best}
	return *b.start, nil
}

// checkRefill is for a stream whose messages were purged or have expired. It refuses a day that
// began after the stream's last message: the events between them would be missing, and no sequence
// number would tell.
func (b *bridge) checkRefill(day *records.Day, name string, kept *records.Head) error {
	reaches := func(d *records.Day) bool { return d.First == 1 || d.Began.Before(b.stream.storedAt) }
	if reaches(day) {
		b.notices.note("stream %s no longer has its messages up to %d; the bridge begins again with the day %s, at entry %d "+
			"of the log. It publishes no earlier event, and events that the stream has had are repeated, with their old keys",
			b.Stream, b.stream.sequence, name, day.First)
		return nil
	}
	advice := "The replicas may no longer keep them: try --from-day all"
	if b.FromDay == export.AllDays {
		advice = "The replicas no longer keep them: put those days' folders back from a backup"
	}
	for i := range kept.Days {
		if d := &kept.Days[i]; reaches(d) && len(d.Missing) == 0 {
			advice = "To publish them, give --from-day " + shell.Word(records.ServedAs(d.Session, kept.History))
		}
	}
	return fmt.Errorf("stream %s no longer has its last message, %d, and --from-day %s would leave out the events between that "+
		"message and the day %s. %s. To continue without them, delete the stream", b.Stream, b.stream.sequence, b.FromDay, name, advice)
}

// dayChange is how long after midnight a day may end, and still not count for the new date.
const dayChange = time.Minute

// chooseDay finds the day that a word, a feed session or a date names. A date names the first
// trading day that reaches into it.
func chooseDay(h *records.Head, text string, now time.Time) (*records.Day, error) {
	days, last := h.Days, len(h.Days)-1
	at := slices.IndexFunc(days, func(d records.Day) bool { return d.Session == text || records.ServedAs(d.Session, h.History) == text })
	// follows tells whether no day is missing before one.
	follows := func(i int) bool { return days[i].First == 1 || i > 0 && days[i-1].Last >= days[i].First }
	zone, err := time.LoadLocation(h.Zone)
	if err != nil {
		return nil, fmt.Errorf("the market's time zone: %w", err)
	}
	date, notDate := time.Parse(time.DateOnly, text)
	switch {
	case at >= 0:
	case text == "today":
		at = last
	case text == "yesterday" && last > 0 && follows(last):
		at = last - 1
	case notDate == nil:
		midnight := export.StartOf(date, zone)
		if midnight.After(now) && midnight.After(time.Unix(0, h.Time)) {
			return nil, usagef("--from-day %s: that date has not come yet", text)
		}
		at = slices.IndexFunc(days, func(d records.Day) bool { return d.Ended.IsZero() || d.Ended.After(midnight.Add(dayChange)) })
		if at >= 0 && !follows(at) && days[at].Began.After(midnight.Add(dayChange)) {
			at = -1
		}
	}
	if at < 0 {
		name := func(d *records.Day) string {
			return fmt.Sprintf("%s (began %s)", records.ServedAs(d.Session, h.History), d.Began.UTC().Format(time.RFC3339))
		}
		return nil, usagef("--from-day %s: the replicas do not keep that day. Replica %d has the days from %s to %s; "+
			"give a feed session, a date like 2027-01-31, today, yesterday or all", text, h.Replica, name(&days[0]), name(&days[last]))
	}
	if d := &days[at]; len(d.Missing) > 0 && d.Missing[0].First < d.First {
		return nil, fmt.Errorf("--from-day %s: the replicas lack the beginning of that day: %v. Begin with a later day, "+
			"or with all that is kept: --from-day all", text, d.Missing[0])
	}
	return &days[at], nil
}
