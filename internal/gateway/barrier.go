package gateway

import (
	"sync/atomic"

	"exchange/book"
	"exchange/internal/planted"
)

// A client may have read more at another replica than this one has applied. Before its login is
// refused for that, the gateway sends a barrier through the log: a Tick that changes nothing. When
// the barrier comes back, this replica has everything that was decided before the login came.

// barrierCode is the Code of that Tick. Its InSeq is when it was sent, monotonic ns.
const barrierCode = 'B'

// barriers has the time of the newest barrier that has come back.
type barriers struct{ reached atomic.Int64 }

// Barrier returns the time of a barrier of this gateway; 0: the command is none.
func (e *Entry) Barrier(c *book.Command) int64 {
	if c.Kind != book.Tick || c.Code != barrierCode || c.Gateway() != e.cfg.ID {
		return 0
	}
	return int64(c.InSeq)
}

// Reached says that everything up to a barrier has been released here.
func (e *Entry) Reached(barrier int64) {
	if barrier > e.barriers.reached.Load() {
		e.barriers.reached.Store(barrier)
	}
	e.ouch.each((*client).catchUp)
}

// CaughtUp is that of ouch.Lagging.
func (c *ouchClient) CaughtUp() bool {
	e := c.g.e
	if c.barrier.Load() == 0 {
		at := max(e.on.Monotonic(), e.barriers.reached.Load()+1)
		barrier := book.Command{Kind: book.Tick, Code: barrierCode, InSeq: uint64(at)}
		barrier.SetGateway(e.cfg.ID)
		c.barrier.Store(at)
		if !e.Submit(&barrier) {
			c.barrier.Store(0) // the next Tick tries again
			return false
		}
	}
	return e.barriers.reached.Load() >= c.barrier.Load() || planted.Bug("a login is refused by a replica that lags")
}

// catchUp has a client that has sent a barrier look whether it has come back.
func (c *client) catchUp() {
	if c.barrier.Load() != 0 {
		c.Tick()
	}
}
