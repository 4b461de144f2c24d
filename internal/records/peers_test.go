package records

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// peer lets another replica ask this one. harm, if not nil, changes the answer on its way.
func (r *member) peer(harm func([]byte) []byte) Peer {
	return func(ctx context.Context, query url.Values) (io.ReadCloser, error) {
		answer, err := r.keeper.Answer(ctx, query)
		if err != nil {
			return nil, err
		}
		var b bytes.Buffer
		_, err = answer.WriteTo(&b)
		if harm != nil && !query.Has(HoldingsKey) {
			return io.NopCloser(bytes.NewReader(harm(b.Bytes()))), err
		}
		return io.NopCloser(&b), err
	}
}

func (r *member) fillFrom(peers ...Peer) error {
	return r.keeper.Fill(r.t.Context(), slices.Values(peers), func(string, uint64, uint64) {})
}

func TestAGapIsNamedAndThenFilled(t *testing.T) {
	t.Parallel()
	for name, whileAway := range map[string]func(*venue){
		"within a day": func(v *venue) {
			v.trade(100)
			v.snapshot()
			v.trade(100)
		},
		"over days": func(v *venue) {
			v.days(2, 50)
			v.trade(50)
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := newVenue(t, 2, smallSegments)
			one, two := v.replicas[0], v.replicas[1]
			v.days(2, 50)
			v.trade(30)
			two.away = true
			before, last := slices.Clone(v.trades), v.at.Index
			whileAway(v)
			two.takeState()
			missed, back := len(v.trades), v.at.Index
			v.trade(20)

			got, gap := v.expectGap(v.open(two.dir), Span{}, "this replica was down")
			if !slices.Equal(got, append(before, v.trades[missed:]...)) || gap.First != last+1 || gap.Last != back {
				t.Errorf("%d trades; %+v", len(got), gap)
			}
			v.expectGap(v.open(two.dir), Span{Session: "DAY3"}, "this replica was down")
			v.expectGap(v.open(two.dir), Span{Session: session(v.day)}, "this replica was down")
			v.expectWhole(v.open(two.dir), Span{Session: "DAY2"}, v.tradesOf(2, 2))
			v.expectWhole(v.open(two.dir, one.dir), Span{}, v.trades)
			if two.keeper.Status().Gaps != 1 || len(two.logged("have a gap")) != 1 {
				t.Errorf("%+v, %v", two.keeper.Status(), two.log)
			}
			if err := two.fillFrom(two.peer(nil)); err == nil {
				t.Error("a replica that lacks the entries has filled the gap")
			}
			if v.day > 3 { // the other replica has no folder of the new day yet
				if err := two.fillFrom(one.peer(nil)); !errors.Is(err, ErrNoPart) {
					t.Errorf("before the other replica's next snapshot: %v", err)
				}
				v.snapshot()
			}
			cut := func(b []byte) []byte { return b[:len(b)-1] }
			changed := func(b []byte) []byte {
				b[len(b)-500] ^= 1
				return b
			}
			if err := two.fillFrom(one.peer(cut), one.peer(changed)); err == nil || two.keeper.Status().Gaps != 1 {
				t.Errorf("damaged answers: %v", err)
			}
			two.restart()
			two.keeper.Trim()
			must(t, two.fillFrom(one.peer(cut), one.peer(nil)))
			v.days(1, 50)
			v.snapshot()
			v.expectWhole(v.open(two.dir), Span{}, v.trades)
			two.expectDays(1, v.day-1)
			if two.keeper.Status().Gaps != 0 || len(two.logged("set aside")) > 0 {
				t.Errorf("%+v, %v", two.keeper.Status(), two.log)
			}
		})
	}
}

func TestAReplicaWithANewDiskGetsTheKeptDays(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	one, two := v.replicas[0], v.replicas[1]
	two.away = true
	must(t, two.journal.Close())
	two.dir, two.policy.Days = scratch(t), 2
	two.start()
	v.days(4, 30)
	v.trade(5)
	two.takeState()
	v.trade(5)
	if len(two.logged("began after them")) != 1 {
		t.Errorf("%v", two.log)
	}
	v.snapshot()
	must(t, two.fillFrom(one.peer(nil))) // the first two days are too old to be a gap
	v.expectWhole(v.open(two.dir), Span{}, v.tradesOf(3, 5))
	if s := two.keeper.Status(); s.Gaps != 0 || s.Days != 3 {
		t.Errorf("%+v", s)
	}
}

func TestTheAdviceForANewDiskNamesTheNextSnapshot(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	r := v.replicas[1]
	v.trade(5)
	r.newDisk()
	v.trade(5)
	const advice = "next snapshot"
	if err := r.tend(); err == nil || !strings.Contains(err.Error(), advice) || len(r.logged(advice)) != 1 {
		t.Errorf("%v; %v", err, r.log)
	}
	if r.keeper.TriedToFill() {
		t.Error("the gap counts as lasting before that snapshot")
	}
	v.snapshot()
	must(t, r.tend())
	r.expectSound()
	if !r.keeper.TriedToFill() {
		t.Error("the Keeper still awaits entries")
	}
}

// The replica cannot know that the cluster gave up its last entries while it was away.
func TestFillingSetsAsideWhatTheClusterGaveUp(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	one, two := v.replicas[0], v.replicas[1]
	v.days(1, 50)
	v.trade(10)
	rewind := v.checkpoint()
	one.away = true
	v.trade(10)
	rewind()
	one.away, two.away = false, true
	v.trade(100)
	two.takeState()
	v.trade(1)
	v.snapshot()
	must(t, two.fillFrom(one.peer(nil)))
	v.expectWhole(v.open(two.dir), Span{}, v.trades)
	if len(two.logged("set aside")) != 1 {
		t.Errorf("%v", two.log)
	}
}

func TestWhatOnlyOneReplicaHas(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	old, added := v.replicas[0], v.replicas[1]
	added.away = true
	v.days(2, 20)
	added.takeState()
	v.trade(10)
	onlyAt := func(here, other *member) (Entries, bool) {
		own, err := here.keeper.Holdings()
		must(t, err)
		theirs, err := other.keeper.Holdings()
		must(t, err)
		return own.OnlyHere([]Holdings{theirs})
	}
	if only, found := onlyAt(old, added); !found || only.Session != "DAY1" {
		t.Errorf("only the old member has %+v", only)
	}
	if only, found := onlyAt(added, old); found {
		t.Errorf("only the new member has %+v", only)
	}
	lacking := func() []string {
		h, err := added.keeper.Holdings()
		must(t, err)
		return Lacking([]Holdings{h})
	}
	if gaps := lacking(); len(gaps) != 1 || !strings.HasSuffix(gaps[0], "the days from DAY1 to DAY3") {
		t.Errorf("without the old member, the cluster lacks %q", gaps)
	}
	v.snapshot()
	must(t, added.fillFrom(old.peer(nil)))
	if gaps := lacking(); len(gaps) > 0 {
		t.Errorf("after the gap is filled, the cluster lacks %q", gaps)
	}
	if only, found := onlyAt(old, added); found {
		t.Errorf("after the gap is filled, only the old member has %+v", only)
	}
}

// No checksum connects the days before a lost day to a replica's own entries, and their holder may
// have missed that the cluster gave them up. So only an operator may copy them.
func TestDaysBeforeALostDayAreCopiedByHand(t *testing.T) {
	t.Parallel()
	v := newVenue(t, 2, smallSegments)
	one, two := v.replicas[0], v.replicas[1]
	v.days(5, 20)
	must(t, one.tend())
	must(t, two.tend())
	before := one.folder(2)
	for _, folder := range []string{one.folder(3), two.folder(3), two.folder(2)} {
		must(t, os.RemoveAll(folder))
	}
	if err := two.tend(); err == nil || !strings.Contains(err.Error(), "no other replica has") {
		t.Fatalf("the replica has not named the lost day: %v", err)
	}
	if got, _ := v.replay(v.open(two.dir), Span{}); slices.Contains(got, v.tradesOf(2, 2)[0]) {
		t.Error("the replica has fetched a day that it cannot verify")
	}
	v.expectWhole(v.open(two.dir, one.dir), Span{Session: "DAY2"}, v.tradesOf(2, 2))

	must(t, os.CopyFS(filepath.Join(two.dir, Dir, filepath.Base(before)), os.DirFS(before)))
	if err := two.tend(); err == nil || two.keeper.Status().Gaps != 1 {
		t.Errorf("the lost day is no gap: %v; %+v", err, two.keeper.Status())
	}
	v.expectWhole(v.open(two.dir), Span{Session: "DAY2"}, v.tradesOf(2, 2))
}
