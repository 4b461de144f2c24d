package export

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/export/table"
	"exchange/internal/records"
)

func TestTheFolderOfOneDayAnswersAndNamesWhatItLacks(t *testing.T) {
	v := threeDays(t)
	v.close() // the keeper files only entries that are on disk
	j, err := journal.Open(v.dir, journal.Options{SegmentBytes: smallSegment, RingBytes: 8 << 20})
	must(t, err)
	defer j.Close()
	records.NewKeeper(records.KeeperOptions{
		JournalDir: v.dir, Venue: records.Venue{Cluster: "test", Limits: testLimits},
		Policy: records.Policy{Days: 30, MaxBytes: 1 << 30},
		Now:    func() time.Time { return v.now }, Free: func() int64 { return 1 << 40 },
		Warn: func(warning string) { t.Error(warning) },
	}).Keep(j)
	folders, err := filepath.Glob(filepath.Join(v.dir, records.Dir, "*-DAY2"))
	must(t, err)
	if len(folders) != 1 {
		t.Fatalf("the folders of the day: %q", folders)
	}
	all, err := Open(Source{Places: folders})
	must(t, err)
	for day, want := range map[string]string{"": "1 [DAY2] false 0", AllDays: "1 [DAY2] true 0", "2021-03-02": "1 [DAY2 DAY3] false 1"} {
		q, err := all.Query(t.Context(), Selection{Day: day})
		must(t, err)
		trades, err := q.WriteTrades(t.Context(), table.CSV, io.Discard)
		must(t, err)
		expect(t, fmt.Sprint(trades.Trades, trades.FeedSessions, trades.Earlier, len(trades.Missing)), want)
	}
	if _, err := all.Query(t.Context(), Selection{Day: "today"}); err == nil {
		t.Error("a closed day is today")
	}
	lives, err := all.Life(t.Context(), 1)
	must(t, err)
	if missing := strings.Join(lives.Missing, "\n"); !strings.Contains(missing, "the beginning of order 1") ||
		!strings.Contains(missing, "the end of order 1") {
		t.Errorf("missing: %s", missing)
	}

	folders, err = filepath.Glob(filepath.Join(v.dir, records.Dir, "*-DAY3"))
	must(t, err)
	all, err = Open(Source{Places: folders})
	must(t, err)
	if _, err := all.Query(t.Context(), Selection{Day: "yesterday"}); !errors.As(err, new(*MissingError)) {
		t.Errorf("a yesterday that the records lack: %v", err)
	}
}
