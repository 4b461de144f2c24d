package server

import (
	"math"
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

// A Tick may find its piece done by another command. The change of day behind it must still get
// its Ticks.
func TestADayChangesAfterATickThatFoundNothingToDo(t *testing.T) {
	c := newVirtualCluster(t, allServe, func(vc *VirtualConfig) { vc.Limits.EndAtOnce = 1 })
	a := c.logOn(2, "A", 1)
	for _, id := range counted(8) {
		a.order(id)
	}
	a.await("150=0", 8)
	c.all[c.leader()].r.leading.clock.piece = 1
	c.propose(book.Command{Kind: book.Tick})
	c.run(10 * time.Millisecond)
	c.propose(admin.NewDay("NEXT", false))
	c.await("the next day begins", func() bool { return c.market().FeedSession() == "NEXT" && c.market().Phase() == 'Q' })
}
