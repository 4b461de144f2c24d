package memcached

import (
	"math"
	"slices"
	"sync/atomic"
	"testing"
)

func busySessions(n int32) *atomic.Int32 {
	busy := new(atomic.Int32)
	busy.Store(n)
	return busy
}

func TestOnlyALoneSessionWithShortWaitsPolls(t *testing.T) {
	short := make([]int64, pollAfter)
	long := []int64{pollFor}
	for name, c := range map[string]struct {
		busy  int32
		waits []int64
		polls bool
	}{
		"short waits":       {1, short, true},
		"too few waits":     {1, short[1:], false},
		"a long wait":       {1, slices.Concat(short, long, short[1:]), false},
		"short waits again": {1, slices.Concat(long, short), true},
		"two sessions":      {2, short, false},
		"a follower":        {0, short, false},
	} {
		p := poller{busy: busySessions(c.busy)}
		for _, took := range c.waits {
			p.record(took)
		}
		if got := p.poll(func() bool { return true }, math.MaxInt64); got != c.polls {
			t.Errorf("%s: polls: %v", name, got)
		}
	}
}

func TestAPollEndsWhenAnotherSessionHasWork(t *testing.T) {
	p := poller{busy: busySessions(1), short: pollAfter}
	if p.poll(func() bool { return p.busy.Add(1) > 2 }, math.MaxInt64) {
		t.Error("the poll has continued")
	}
}
