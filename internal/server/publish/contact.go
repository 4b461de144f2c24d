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

// contact reports whether this replica still hears what is decided. A leader proposes something
// every second, and it is decided only with a majority; so a replica at which nothing was decided
// for lostAfter is cut off from the majority, whether it leads or follows. The market goes on
// without it, or stands still: in both cases it must not show its own as the present one. After the
// last message of the session there is nothing to miss.
type contact struct {
	status func() *replicaapi.Status
	now    func() int64 // CLOCK_MONOTONIC, ns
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

// lost tells since when nothing was decided here; nil: the market is the present one, or has not
// begun.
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

// over reports whether the feed has had its last message.
func (c *contact) over() bool {
	var m itch.Message
	last, err := c.store.Read(c.store.Next() - 1)
	return err == nil && itch.Decode(last, &m) == nil && m.Type == itch.SystemEvent && m.Code == 'C'
}

// watch calls lost and found when contact is lost and found again, until the ticker is stopped.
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
