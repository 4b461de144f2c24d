package publish

import (
	"fmt"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ticker"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"

	"github.com/rs/zerolog"
)

// contact checks whether this replica still receives committed entries. A leader proposes an entry
// at least once a second, and only a majority can commit it. So a replica that has applied nothing
// for lostAfter has lost contact with the majority, whether it leads or follows. The market may
// have continued without it, so it must not present its market data as current. After the last
// message of the feed session, nothing can be missed, and the check ends.
type contact struct {
	status func() *replicaapi.Status
	now    func() int64 // returns CLOCK_MONOTONIC in ns
	store  *feed.Store
	log    zerolog.Logger
	ticker ticker.Ticker
}

const (
	lostAfter    = 3 * time.Second
	contactEvery = 250 * time.Millisecond
)

func newContact(r *Replica, store *feed.Store) *contact {
	return &contact{status: r.Status, now: replica.Now, store: store, log: r.Log}
}

// lost returns an error if this replica has lost contact with the majority. It returns nil if the
// market data is current, if the replica has not applied any entry yet, or if the feed session has
// ended.
func (c *contact) lost() error {
	s := c.status()
	if s == nil || s.DecidedAt == 0 {
		return nil
	}
	silent := time.Duration(c.now() - s.DecidedAt)
	if silent < lostAfter || c.over() {
		return nil
	}
	return fmt.Errorf("this replica has had no contact with a majority for %v", silent.Round(time.Second))
}

// over reports whether the feed session has ended with the system event "end of messages".
func (c *contact) over() bool {
	var m itch.Message
	last, err := c.store.Read(c.store.Next() - 1)
	return err == nil && itch.Decode(last, &m) == nil && m.Type == itch.SystemEvent && m.Code == 'C'
}

// watch starts a goroutine that calls the first function when contact is lost, and the second
// function when contact is restored. The goroutine runs until c.ticker is stopped.
func (c *contact) watch(lost func(why string), found func()) {
	was := false
	c.ticker.Start(contactEvery, func() {
		why := c.lost()
		switch {
		case why != nil && !was:
			c.log.Warn().Err(why).Msg("market data is not served until a majority is reached again")
			lost(why.Error())
		case why == nil && was:
			c.log.Info().Msg("market data is served again")
			found()
		}
		was = why != nil
	})
}
