package demo

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"exchange/internal/admin"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// The exchange keeps the feed and the client order ids of a whole trading day, and the sample
// traders never stop. So the sample market begins a new day now and then. That ends day orders and
// the feed's session, so it waits while a user would notice, but not beyond longestDay.
const (
	shortestDay, longestDay = time.Hour, 24 * time.Hour
	dayCheckEvery           = time.Minute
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
	s := cluster.Look(r.cluster.HTTP(), false)
	leader := s.Status(s.Leader)
	if leader == nil || leader.Halted || leader.Closed {
		return
	}
	if leader.FeedSession != day.session {
		*day = tradingDay{leader.FeedSession, now}
	}
	age := now.Sub(day.began)
	if age < shortestDay || age < longestDay && (r.usersAreConnected(s) || r.usersHaveOrders()) {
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

// usersAreConnected reports whether FIX, OUCH or the feed has a client besides the demo's own.
func (r *round) usersAreConnected(s cluster.Survey) bool {
	subscribers := 0
	for _, status := range s.Answers() {
		subscribers += status.Feed.Connections
	}
	if r.options.Trade != nil {
		subscribers--
	}
	return subscribers > 0 || s.Status(s.Leader).Connected > len(r.logons.Traders)
}

// usersHaveOrders reports whether anybody but the sample traders may have an open order.
func (r *round) usersHaveOrders() bool {
	persons, err := r.perform("/v1/persons", url.Values{})
	if err != nil {
		return true
	}
	isOpen := func(l admin.LimitUse) bool { return l.Key == "max_open_orders" && l.Used != "0" }
	for name, person := range persons.(*admin.Persons).ByName {
		if person.Removed || r.isSampleTrader(name) {
			continue
		}
		exposure, err := r.perform("/v1/exposure", url.Values{"participant": {name}})
		if err != nil || slices.ContainsFunc(exposure.(*admin.Exposure).Limits, isOpen) {
			return true
		}
	}
	return false
}

func (r *round) isSampleTrader(participant string) bool {
	return slices.ContainsFunc(r.cluster.Base().FIXSessions, func(s config.FIXSession) bool {
		usesSession := func(trader client.SampleOptions) bool { return trader.Session.Sender == s.Sender }
		return s.Participant == participant && slices.ContainsFunc(r.logons.Traders, usesSession)
	})
}
