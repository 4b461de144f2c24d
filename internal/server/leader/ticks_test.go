package leader

import (
	"math"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/admin"
)

func TestTicksAreProposedWhenTheClockHasSomethingToDo(t *testing.T) {
	const second = int64(time.Second)
	const never = int64(math.MaxInt64)
	var c clockWatch
	steps := []struct {
		next, last, wall int64
		want             bool
		what             string
	}{
		{never, 10 * second, 10*second + second/2, false, "nothing is due"},
		{never, 10 * second, 11 * second, true, "the time mark"},
		{never, 10 * second, 11*second + 1, false, "that Tick is under way"},
		{never, 11 * second, 11*second + 2, false, "it was applied"},
		{11*second + 500, 11 * second, 11*second + 499, false, "an order ends in a nanosecond"},
		{11*second + 500, 11 * second, 11*second + 500, true, "an order ends"},
		{11*second + 500, 11 * second, 11*second + 900, false, "that Tick is under way"},
		{11*second + 800, 11*second + 700, 11*second + 901, true, "the next order ends"},
		{11*second + 950, 20 * second, 12 * second, true, "an order ends and the clock of an earlier leader was ahead"},
	}
	for _, s := range steps {
		if got := c.due(s.next, s.last, s.wall); got != s.want {
			t.Errorf("%s: due(%d, %d, %d) is %v", s.what, s.next, s.last, s.wall, got)
		}
	}
}

// A leader proposes a Tick each second to show that a majority still commits entries. It does so
// even while its time of day is behind the market's time.
func TestALeaderShowsThatAMajorityDecides(t *testing.T) {
	second := int64(time.Second)
	var c clockWatch
	for _, step := range []struct {
		applied, now int64
		want         bool
	}{
		{10 * second, 10*second + 5, false}, {10 * second, 11 * second, true}, {10 * second, 11*second + 5, false}, {10 * second, 12 * second, true},
		{12*second + 5, 13 * second, false}, {12*second + 5, 13*second + 5, true},
	} {
		if got := c.silent(step.applied, step.now); got != step.want {
			t.Errorf("applied at %d, now %d: %v", step.applied, step.now, got)
		}
	}
}

// The market does large work in batches, one per Tick. Another command may finish the work first,
// so that the proposed Tick finds nothing to do. The leader must not keep waiting for that Tick: a
// later change of day must still get the Ticks that it needs.
func TestADayChangesAfterATickThatFoundNothingToDo(t *testing.T) {
	a := withOrders(t)
	a.pieces.stage = proposed
	a.apply(book.Command{Kind: book.Tick})
	a.queue = append(a.queue, admin.NewDay("NEXT", false))
	a.await(t, "the next day begins", func() bool { return a.market.FeedSession() == "NEXT" && a.market.Phase() == 'Q' })
}

// A Tick that does one batch of large work, here a mass cancel, is the last command of its log
// entry. However long the batch takes, the next entry is for clients' commands.
func TestClientsGetAnEntryBetweenTwoPieces(t *testing.T) {
	a := withOrders(t)
	a.apply(book.Command{Kind: book.MassCancel, Session: 1, Epoch: a.market.Session(1).Epoch, InSeq: a.inSeq + 1, Code: 'S',
		ClientID: book.ClientID{'m'}})
	entries := ""
	a.clientsWait = true
	for a.market.Unfinished() != 0 && len(entries) < 100 {
		if c, proposed := a.turn(); !proposed {
			entries += "c"
		} else if c.Kind == book.Tick {
			entries += "P"
		}
	}
	if a.market.Resting() != 0 || strings.Count(entries, "P") < 4 || strings.Contains(entries, "PP") {
		t.Errorf("%d orders are left after these entries for pieces and clients: %s", a.market.Resting(), entries)
	}
}

// The pause after one batch of large work is as long as the batch took, but between shortestPause
// and longestPause.
func TestThePauseIsAsLongAsThePiece(t *testing.T) {
	for took, pause := range map[int64]int64{10: shortestPause, 3_000_000: 3_000_000, 9e9: longestPause} {
		p := pieceWatch{stage: proposed, began: 1000}
		p.tickApplied()
		p.watch(1000+took, true, false)
		p.watch(1000+took+pause-1, true, false)
		if p.stage != pausing {
			t.Errorf("after a piece of %d ns the next one comes before %d ns", took, pause)
		}
		p.watch(1000+took+pause, true, false)
		if p.stage != due {
			t.Errorf("after a piece of %d ns the next one is not due after %d ns", took, pause)
		}
	}
}
