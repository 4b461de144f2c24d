package web

import (
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/store/reports"
)

// A request for a filtered list may scan all orders of a participant, and a participant may send
// many such requests at once. These scans run on the replica's loop, which also matches orders. So
// lists are read in small batches, participants take turns, and all lists together get at most a
// tenth of the loop's time.

const (
	// Lists may use at most 1/listShare of the time of the replica's loop.
	listShare = 10
	// listCredit is how much pause the lists may owe before a request has to sleep. It lets an
	// occasional short list finish without any delay.
	listCredit = 2 * time.Millisecond
)

// listTurns schedules the batches of all list requests, so that only one batch runs at a time.
type listTurns struct {
	// A batch locks its session's mutex before the mutex loop. So at most one batch of each
	// participant waits for the replica's loop, and participants take turns.
	ofSession [reports.MaxSessions]sync.Mutex
	loop      sync.Mutex
	// restedAt is when the pauses owed for all earlier batches end, on the clock
	// Exchange.Monotonic. The mutex loop guards it.
	restedAt int64
}

// spend accounts for a batch that has just run for the given number of nanoseconds. It returns how
// long the caller must pause before the next batch.
func (t *listTurns) spend(took, now int64) time.Duration {
	// A batch takes longer than listCredit only if its thread was descheduled, which is not
	// charged.
	took = min(took, int64(listCredit))
	t.restedAt = max(t.restedAt, now-took) + took*listShare
	return max(time.Duration(t.restedAt-now)-listCredit, 0)
}

// readBatch waits for the participant's turn, and runs f on the replica's loop. It then sleeps if
// lists have used more than their share of the loop's time.
func (g *Gateway) readBatch(c *call, f func(*book.Market)) *refusal {
	t := &g.lists
	t.ofSession[c.session].Lock()
	defer t.ofSession[c.session].Unlock()
	t.loop.Lock()
	defer t.loop.Unlock()
	var took int64
	bad := g.read(func(m *book.Market) {
		began := g.on.Monotonic()
		f(m)
		took = g.on.Monotonic() - began
	})
	time.Sleep(t.spend(took, g.on.Monotonic()))
	return bad
}
