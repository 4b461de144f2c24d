package demo

import (
	"fmt"
	"net/url"
	"time"

	"exchange/internal/config"
)

// The exchange keeps the feed and the client order ids of a whole trading day, and the sample
// traders never stop. So the sample market begins a new day after longestDay. It must not do that
// earlier: a new day ends day orders and feed connections, and changes what an export of today has.
const (
	longestDay    = 24 * time.Hour
	dayCheckEvery = time.Minute
)

// changeDays begins the new days until the round ends. A failed attempt is repeated at the next
// check.
func (r *round) changeDays() {
	var day tradingDay
	for r.sleep(dayCheckEvery) {
		r.checkDay(&day, time.Now())
	}
}

// tradingDay is a session of the feed, and the time of the first check that saw it.
type tradingDay struct {
	session string
	began   time.Time
}

// checkDay updates the day, and begins the next day if that is due.
func (r *round) checkDay(day *tradingDay, now time.Time) {
	s := r.cluster.Client().Look(r.cluster.HTTP(), false)
	leader := s.Status(s.Leader)
	if leader == nil || leader.Halted || leader.Closed {
		return
	}
	if leader.FeedSession != day.session {
		*day = tradingDay{leader.FeedSession, now}
	}
	if now.Sub(day.began) < longestDay {
		return
	}
	next, err := config.ScheduledSession(day.session)
	if err == nil {
		_, err = r.cluster.Perform("/v1/new-day", url.Values{"session": {next}})
	}
	if err == nil {
		r.options.Notice(fmt.Sprintf("the trading day %s has begun, which keeps the demo's files small", next))
	}
}
