package export

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/records"
	"exchange/internal/state"
)

// Loss is the entries that a replica had, and that the history which Began has given up. Began is
// zero if no such history is found, as when an operator has rolled all hosts back.
type Loss struct {
	Began       time.Time
	First, Last uint64
	// Places have the entries. The first one is a journal.
	Places []string
	// Of is when the lost history began, if that was at First too. Two restores of one backup lose
	// different entries with the same numbers.
	Of time.Time
}

// FindLosses looks at the folders that a journal has set aside, and at oldJournal unless that is
// empty. A takeover notes in a folder what it has given up. Every other folder is compared with the
// present records. doubts names the folders for which that is not possible.
func FindLosses(ctx context.Context, journalDir, oldJournal string,
	limits *book.Limits) (losses []Loss, doubts []string, err error) {
	all, err := journal.ListAside(journalDir)
	if err != nil {
		return nil, nil, err
	}
	f := lossFinder{journalDir: journalDir, aside: all, options: records.Options{Limits: limits}}
	for i, a := range all {
		if !a.TookOver.IsZero() {
			losses = append(losses, Loss{Began: a.TookOver, First: a.First, Last: a.Last, Places: placesOf(all[i:])})
			continue
		}
		if !HasEntries(a) {
			continue
		}
		found, err := f.compare(ctx, placesOf(all[i:]))
		if err != nil {
			doubts = append(doubts, fmt.Sprintf("%s may have lost entries, and is not listed: %v", a.Folder, err))
		}
		losses = append(losses, found...)
	}
	if oldJournal == "" {
		return losses, doubts, nil
	}
	found, err := f.compareOld(ctx, oldJournal)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", oldJournal, err)
	}
	return append(losses, found...), doubts, nil
}

// HasEntries reports whether a folder has entries that were set aside from a journal.
func HasEntries(a journal.Aside) bool { return a.First <= a.Last && !hasRecords(a) }

func hasRecords(a journal.Aside) bool {
	return strings.HasPrefix(filepath.Base(a.Folder), records.AsidePrefix)
}

// placesOf returns the first folder, and the records that were set aside with it. They have the
// entries that its journal had dropped.
func placesOf(all []journal.Aside) []string {
	places := []string{all[0].Folder}
	for _, a := range all[1:] {
		if !hasRecords(a) {
			break
		}
		places = append(places, a.Folder)
	}
	return places
}

// lossFinder compares other entries with a replica's records.
type lossFinder struct {
	journalDir string
	aside      []journal.Aside
	options    records.Options
}

// compareOld is compare for the directory from before a restore. The restored replica has set aside
// what the moved days of that directory had beyond the backup.
func (f *lossFinder) compareOld(ctx context.Context, dir string) ([]Loss, error) {
	restored := slices.IndexFunc(f.aside, func(a journal.Aside) bool { return !hasRecords(a) })
	if restored < 0 {
		restored = len(f.aside)
	}
	places := []string{dir}
	for _, a := range f.aside[:restored] { // later folders are of later histories
		places = append(places, a.Folder)
	}
	return f.compare(ctx, places)
}

// compare returns the loss in some places, if they have one. Two histories part where at least one
// of them begins. Entries that differ without a new history were never acknowledged, or were
// replaced by recover --set-aside.
func (f *lossFinder) compare(ctx context.Context, places []string) ([]Loss, error) {
	present, err := records.Open([]string{f.journalDir}, f.options)
	if err != nil {
		return nil, err
	}
	old, err := records.Open(places, f.options)
	if err != nil {
		return nil, err
	}
	common, more, err := present.LastCommon(old)
	if err != nil || !more {
		return nil, err
	}
	began, continued, err := historyAfter(ctx, present, common)
	if err != nil {
		return nil, err
	}
	of, _, err := historyAfter(ctx, old, common)
	if err == nil && !continued && of.IsZero() {
		return nil, fmt.Errorf("it has entries after %d, and this replica has not continued from there yet; "+
			"run the command again when the replica has a leader", common)
	}
	if err != nil || began.IsZero() && of.IsZero() {
		return nil, err
	}
	if began.IsZero() {
		// The cluster has returned to entries that the lost history had given up, as when an
		// operator restores a later backup after an earlier one.
		began, err = historySince(ctx, present, common, of)
		if err != nil {
			return nil, err
		}
	}
	return []Loss{{Began: began, First: common + 1, Last: old.Last(), Places: places, Of: of}}, nil
}

// historyAfter returns the time of the history whose mark follows an entry; zero: no mark does. It
// executes nothing, because the next command may be one that crashes a replica. The result
// continued is false if no command follows yet, so that a mark may still come.
func historyAfter(ctx context.Context, r *records.Reader, entry uint64) (began time.Time, continued bool, err error) {
	result, err := r.Entries(ctx, records.Span{First: entry + 1}, func(_ *journal.Record, all []book.Command) error {
		first := slices.IndexFunc(all, func(c book.Command) bool { return c.Kind != book.RaiseBehaviour })
		if first < 0 {
			return nil
		}
		began, continued = timeOfMark(&all[first]), true
		return io.EOF
	})
	if err == nil && len(result.Missing) > 0 {
		return time.Time{}, false, &MissingError{Sentences(result.Missing)}
	}
	return began, continued, err
}

// historySince returns the time of the first history that begins after an entry and after a time.
// It returns the zero time if there is none.
func historySince(ctx context.Context, r *records.Reader, entry uint64, since time.Time) (began time.Time, err error) {
	_, err = r.Entries(ctx, records.Span{First: entry + 1}, func(_ *journal.Record, all []book.Command) error {
		for i := range all {
			if at := timeOfMark(&all[i]); at.After(since) {
				began = at
				return io.EOF
			}
		}
		return nil
	})
	return began, err
}

// timeOfMark returns the time of the history that a command begins, or the zero time for any other
// command.
func timeOfMark(c *book.Command) time.Time {
	if !state.MarksHistory(c) {
		return time.Time{}
	}
	return time.Unix(0, int64(state.HistoryBegan(c))).UTC()
}

// folderName is the same at every replica that has the loss.
func (l Loss) folderName() string {
	const layout = "20060102T150405.000Z"
	switch {
	case l.Of.IsZero():
		return l.Began.Format(layout)
	case l.Began.IsZero():
		return "of-" + l.Of.Format(layout)
	}
	return l.Began.Format(layout) + "-of-" + l.Of.Format(layout)
}
