package publish

import (
	"fmt"
	"sync/atomic"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/server/ticker"

	"github.com/rs/zerolog"
)

// contact checks whether this replica still receives committed entries. A leader proposes an entry
// at least once a second, also after the close, and only a majority can commit it. So a replica
// that has applied nothing for lostAfter has lost contact with the majority, whether it leads or
// follows. The market may have continued without it, even into another day, so it must not present
// its market data as current.
//
// The first entries that arrive after such a pause are old ones. So contact counts as restored only
// when the replica has caught up.
type contact struct {
	status  func() *replicaapi.Status
	catchUp func() bool  // see Replica.CatchUp
	now     func() int64 // returns CLOCK_MONOTONIC in ns
	log     zerolog.Logger
	ticker  ticker.Ticker

	// currentAt is when the replica was last known to be up to date, or 0 before the first check.
	// It ages by itself, so a process that wakes from a freeze is out of date at once.
	currentAt atomic.Int64
	// backAt is when entries began to arrive again after the contact was lost, or 0.
	backAt int64
}

const (
	lostAfter = 3 * time.Second
	// contactEvery is the pause between two checks, and regainEvery is that while contact is lost.
	contactEvery = 250 * time.Millisecond
	regainEvery  = 10 * time.Millisecond
)

// silence returns how long ago the replica was last known to be up to date.
func (c *contact) silence() time.Duration {
	if at := c.currentAt.Load(); at != 0 {
		return time.Duration(c.now() - at)
	}
	return 0
}

// lost returns an error if this replica has lost contact with the majority.
func (c *contact) lost() error {
	if silent := c.silence(); silent >= lostAfter {
		return fmt.Errorf("this replica has had no contact with a majority for %v", silent.Round(time.Second))
	}
	return nil
}

// check brings currentAt up to date. Only one goroutine may call it.
func (c *contact) check() {
	s, now := c.status(), c.now()
	switch {
	case s == nil:
	case c.currentAt.Load() == 0:
		c.currentAt.Store(now) // a replica that never applies an entry must lose contact too
	case c.silence() < lostAfter:
		c.currentAt.Store(max(c.currentAt.Load(), s.DecidedAt))
	case s.DecidedAt <= c.currentAt.Load() || now-s.DecidedAt >= int64(lostAfter):
		c.backAt = 0
	case c.backAt == 0:
		c.backAt = now
		fallthrough
	default:
		// A replica can follow the log, and yet fail to reach the leader's port for catchUp.
		follows := s.DecidedAt-c.backAt >= int64(lostAfter) && s.LagEntries == 0
		if follows || c.catchUp() {
			c.currentAt.Store(now)
			c.backAt = 0
		}
	}
}

// watch starts a goroutine that checks the contact until c.ticker is stopped. It calls the function
// checked regularly, and at once when contact is lost or restored.
func (c *contact) watch(checked func()) {
	c.ticker.Start(contactEvery, func() {
		if c.silence() < lostAfter { // otherwise the check may take long
			c.check()
		}
		checked()
		why := c.lost()
		if why == nil {
			return
		}
		c.log.Warn().Err(why).Msg("market data is not served until a majority is reached again")
		for ; c.silence() >= lostAfter; c.check() {
			select {
			case <-time.After(regainEvery):
				checked()
			case <-c.ticker.Stopping():
				return
			}
		}
		checked()
		c.log.Info().Msg("market data is served again")
	})
}
