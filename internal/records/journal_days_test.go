package records

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
)

// watchedJournal remembers its readers, whose positions show how much was read.
type watchedJournal struct {
	Journal
	readers []*journal.Reader
}

func (j *watchedJournal) Read(after uint64) (*journal.Reader, error) {
	r, err := j.Journal.Read(after)
	j.readers = append(j.readers, r)
	return r, err
}

// A snapshot of the first day shows that the entries before it change no day. The result must be
// that of reading them all.
func TestTheFirstDayIsReadOnlyIfItsSnapshotDiffers(t *testing.T) {
	for name, change := range map[string]func(*venue){
		"nothing":         nil,
		"a new day":       (*venue).newDay,
		"a time set back": func(v *venue) { v.now = v.now.Add(-5 * time.Millisecond); v.decide(book.SetTime()) },
	} {
		v := newVenue(t, 1, 1<<20)
		v.trade(20)
		if change != nil {
			change(v)
		}
		v.trade(20)
		j := &watchedJournal{Journal: v.replicas[0].journal}
		want, err := daysOf(j, basesOf(j), v.at.Index)
		must(t, err)
		must(t, v.replicas[0].journal.SaveSnapshot(v.at, 1, 0, v.state()))
		j.readers = nil
		got, err := daysOf(j, basesOf(j), v.at.Index)
		must(t, err)
		if len(got) != len(want) {
			t.Fatalf("%s: %d days, want %d", name, len(got), len(want))
		}
		for i := range got {
			if got[i].dayRange != want[i].dayRange {
				t.Errorf("%s: %+v, want %+v", name, got[i].dayRange, want[i].dayRange)
			}
		}
		if read := j.readers[0].Position().Index; change == nil && read != 1 {
			t.Errorf("%d entries were read, want only the first", read)
		}
	}
}
