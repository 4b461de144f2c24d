package web

import (
	"sync"
	"time"

	"exchange/book"
	"exchange/internal/store/reports"
)

// A list with a filter may look at all of a participant's orders, and a firm may ask for many lists
// at once. So the loop does one piece of one list at a time, participants take turns, and all lists
// together get a tenth of the loop's time.

const (
	// listShare is which part of the loop's time lists may take.
	listShare = 10
	// listCredit is how much of a pause may be owed before it is made. So a short list never waits.
	listCredit = 2 * time.Millisecond
)

// listTurns orders the pieces of all lists.
type listTurns struct {
	// A piece takes its session's lock first, so each participant has one piece waiting for the
	// loop.
	ofSession [reports.MaxSessions]sync.Mutex
	loop      sync.Mutex
	// restedAt is when the pauses for all pieces so far are over, monotonic ns. Under loop.
	restedAt int64
}

// spend counts a piece that took so long and has ended now, and returns the pause that is due.
func (t *listTurns) spend(took, now int64) time.Duration {
	took = min(took, int64(listCredit)) // for longer it had no processor
	t.restedAt = max(t.restedAt, now-took) + took*listShare
	return max(time.Duration(t.restedAt-now)-listCredit, 0)
}

// readPiece is read for a piece of a list.
func (g *Gateway) readPiece(c *call, f func(*book.Market)) *refusal {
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
