package records

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
)

const smallSegments = 32 << 10

func TestAJournalWithoutRecordsHasItsDays(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	for range 3 {
		v.trade(20)
		v.newDay()
	}
	v.trade(5)
	r := v.open(v.replicas[0].dir)
	days := r.Days()
	if len(days) != 4 {
		t.Fatalf("%+v", days)
	}
	for i, d := range days {
		if d.Session != session(i+1) || len(d.Missing) > 0 || d.Ended.IsZero() != (i == 3) || d.Began.Day() != i+1 {
			t.Errorf("day %d: %+v", i+1, d)
		}
		v.expectWhole(r, Span{Session: d.Session}, v.tradesOf(i+1, i+1))
	}
	if _, result := v.replay(r, Span{}); !result.Open || result.Earlier || result.Market.Hash() != v.market.Hash() {
		t.Errorf("%+v", result)
	}
	v.expectGap(r, Span{Session: "DAY9"}, "there is no day DAY9")
	if _, err := Open([]string{scratch(t)}, Options{}); !errors.Is(err, journal.ErrNone) {
		t.Errorf("an empty directory: %v", err)
	}
}

func TestAPrunedJournalLacksTheBeginningOfItsDay(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	j := v.replicas[0].journal
	for range 3 {
		v.trade(200)
		must(t, j.SaveSnapshot(v.at, 1, 0, v.state()))
		must(t, j.Prune(2, v.at.Index))
	}
	r := v.open(v.replicas[0].dir)
	got, gap := v.expectGap(r, Span{}, "entries 1 to 401 are missing")
	if !slices.Equal(got, v.trades[400:]) || gap.To.UnixNano() != v.trades[399].time || len(r.Days()[0].Missing) != 1 {
		t.Errorf("%d trades, %+v", len(got), gap)
	}
	v.expectWhole(r, Span{From: time.Unix(0, v.trades[400].time)}, v.trades[400:])
	v.expectGap(r, Span{From: time.Unix(0, v.trades[399].time)}, "missing")

	next := j.First().Index + 1
	result, err := r.Entries(t.Context(), Span{}, func(e *journal.Record, commands []book.Command) error {
		next++
		if e.After.Index != next-1 || len(commands) != 2 {
			t.Fatalf("entry %d with %d commands in place of entry %d", e.After.Index, len(commands), next-1)
		}
		return nil
	})
	if err != nil || len(result.Missing) != 1 || result.Missing[0].Last != j.First().Index || result.Last != v.at.Index {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestSpansOfTimesAndEntries(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	v.days(3, 50)
	r := v.open(v.replicas[0].dir)
	at := func(i int) time.Time { return time.Unix(0, v.trades[i].time) }
	for _, c := range [][2]int{{0, 1}, {49, 51}, {50, 100}, {120, 480}, {200, 400}, {598, 599}} {
		v.expectWhole(r, Span{From: at(c[0]), To: at(c[1])}, v.trades[c[0]:c[1]])
	}
	v.expectWhole(r, Span{From: firstMorning.AddDate(-1, 0, 0), To: firstMorning.AddDate(900, 0, 0)}, v.trades)
	v.expectWhole(r, Span{To: firstMorning.AddDate(-1, 0, 0)}, nil)
	v.expectWhole(r, Span{Session: "DAY2", From: at(100), To: at(250)}, v.trades[200:250])
	v.expectWhole(r, Span{First: 60, Last: 70}, v.trades[58:69])
	if got, err := r.Replay(t.Context(), Span{First: r.end}, Visitor{}); err != nil || got.Market.Hash() != v.market.Hash() {
		t.Errorf("the newest market differs: %v", err)
	}
}

// Each day has all its events and no others, also if its orders end in several commands, and if no
// snapshot lies between two changes of the day.
func TestEachEventBelongsToOneDay(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	for day := range 4 {
		for range 500 {
			v.decide(v.order(book.Buy, 900))
		}
		v.newDay()
		if day != 1 {
			v.snapshot()
		}
	}
	for day := 1; day <= 4; day++ {
		next, ended := uint64(1), 0
		result, err := v.open(v.replicas[0].folder(day)).Replay(t.Context(), Span{Session: session(day)}, Visitor{Step: func(s *Step) error {
			for _, e := range s.Events {
				if e.FeedSeq != 0 {
					next++
					if e.FeedSeq != next-1 {
						t.Fatalf("day %d: feed number %d in place of %d", day, e.FeedSeq, next-1)
					}
				}
				if e.OrderID != 0 && e.Leaves == 0 {
					ended++
				}
			}
			return nil
		}})
		if err != nil || len(result.Missing) > 0 || result.Open || ended != 500 {
			t.Errorf("day %d: %d orders ended; %+v, %v", day, ended, result, err)
		}
	}
}

func TestASnapshotWhileTheOrdersOfADayEnd(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	for range 500 {
		v.decide(v.order(book.Buy, 900))
	}
	v.decide(book.Command{Kind: book.NewDay, ClientID: id("DAY2")})
	v.snapshot()
	v.newDay()
	v.days(1, 10)
	r := v.open(v.replicas[0].dir)
	if days := r.Days(); len(days) != 3 || len(r.Gaps()) > 0 || days[0].Last < days[1].First {
		t.Errorf("%+v", days)
	}
	v.expectWhole(v.open(v.replicas[0].dir), Span{Session: "DAY2"}, v.trades)
}

func TestAReaderGoesOnWhileTheJournalIsPruned(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	v.days(1, 200)
	v.trade(300)
	r, want := v.open(v.replicas[0].dir), slices.Clone(v.trades)
	v.days(2, 200)
	v.expectWhole(r, Span{}, want)
}

func flip(t *testing.T, name string) {
	b, err := os.ReadFile(name)
	must(t, err)
	b[max(len(b)-300, 0)] ^= 1
	must(t, errors.Join(os.Remove(name), os.WriteFile(name, b, 0o600)))
}

func TestDamageIsAGapThatAnotherReplicaFills(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	v.days(4, 60)
	one, two := v.replicas[0], v.replicas[1]
	names, _ := filepath.Glob(filepath.Join(one.folder(2), "*", "*"))
	if len(names) < 4 {
		t.Fatalf("the day has only %v", names)
	}
	for _, name := range names {
		whole, err := os.ReadFile(name)
		must(t, err)
		for harm, do := range map[string]func(){"changed": func() { flip(t, name) }, "removed": func() { must(t, os.Remove(name)) }} {
			do()
			if faults, err := v.open(one.dir).Verify(t.Context(), nil); err != nil || len(faults) != 1 {
				t.Errorf("%s %s: %v, %v", name, harm, faults, err)
			}
			// The neighbouring days may have the same entries.
			if got, result := v.replay(v.open(one.dir), Span{}); len(result.Missing) == 0 && !slices.Equal(got, v.trades) {
				t.Errorf("%s %s: %d of %d trades, and no gap", name, harm, len(got), len(v.trades))
			}
			if r, err := Open([]string{one.folder(2)}, Options{}); err != nil {
				t.Error(err)
			} else if _, result := v.replay(r, Span{Session: "DAY2"}); len(result.Missing) == 0 {
				t.Errorf("%s %s: no gap in the day's folder", name, harm)
			}
			v.expectWhole(v.open(one.dir, two.dir), Span{}, v.trades)
			v.expectWhole(v.open(one.dir), Span{Session: "DAY3"}, v.tradesOf(3, 3))
			must(t, os.WriteFile(name, whole, 0o600))
		}
	}
}

func TestDirectoriesOfTwoVenuesAreNotMixed(t *testing.T) {
	t.Parallel()
	a, b := newVenue(t, 1, smallSegments), newVenue(t, 1, smallSegments)
	a.trade(10)
	b.now = b.now.Add(time.Hour)
	b.trade(20)
	// The same happens with the directories from before and after a restore.
	for _, places := range [][]string{{a.replicas[0].dir, b.replicas[0].dir}, {b.replicas[0].dir, a.replicas[0].dir}} {
		if _, err := Open(places, Options{}); err == nil || !strings.Contains(err.Error(), "have another entry 11") {
			t.Errorf("two histories: %v", err)
		}
	}
	b.replicas[0].keeper.o.Cluster = "other"
	a.snapshot()
	b.snapshot()
	if _, err := Open([]string{a.replicas[0].dir, b.replicas[0].dir}, Options{}); err == nil || !strings.Contains(err.Error(), `"other"`) {
		t.Errorf("two clusters: %v", err)
	}
}

func TestDaysAreReadAfterTheLimitsWereLowered(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	r := v.replicas[0]
	v.snapshot()
	for range 100 {
		v.decide(v.order(book.Buy, 900))
	}
	v.trade(5)
	v.snapshot()
	v.limits.Orders = 20
	r.restart()
	v.days(2, 5)
	v.snapshot()
	v.expectWhole(v.open(r.dir), Span{}, v.trades)
	v.expectWhole(v.open(r.folder(1)), Span{Session: "DAY1"}, v.tradesOf(1, 1))
}

func TestAStepKnowsItsHistoryBehindASnapshot(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	v.days(1, 10)
	v.trade(1)
	began := v.now
	v.decide(book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: uint64(began.UnixNano())})
	mark := History{v.market.Index(), began}
	v.histories = []History{mark}
	v.replicas[0].keeper.o.Histories = func() []History { return v.histories }
	v.days(2, 10)
	for _, span := range []Span{{}, {Session: "DAY3"}, {First: v.at.Index}} {
		_, err := v.open(v.replicas[0].dir).Replay(t.Context(), span, Visitor{Step: func(s *Step) error {
			if s.History.Equal(began) != (s.Market.Index() >= mark.Command) {
				t.Fatalf("%+v: command %d has the history %v", span, s.Market.Index(), s.History)
			}
			return nil
		}})
		must(t, err)
	}
}

// A span has the trades with its times, also where the time has gone back between them.
func TestSpansAroundATimeThatWasSetBack(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 1, smallSegments)
	v.trade(10)
	right := v.now
	v.now = right.Add(time.Hour)
	v.snapshot()
	v.trade(10)
	v.snapshot()
	v.now = right.Add(time.Minute)
	v.decide(book.SetTime())
	v.trade(10)
	check := func() {
		t.Helper()
		r, between := v.open(v.replicas[0].dir), right.Add(30*time.Minute)
		v.expectWhole(r, Span{To: between}, slices.Concat(v.trades[:10], v.trades[20:30]))
		v.expectWhole(r, Span{From: between, To: right.Add(2 * time.Hour)}, v.trades[10:20])
	}
	check()
	v.snapshot()
	v.newDay()
	v.days(2, 10)
	check()
}
