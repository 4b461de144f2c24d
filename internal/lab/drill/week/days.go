package week

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/replicaapi"
	"exchange/internal/wait"
)

// step is a part of the plan. It may be nil.
type step func(*week, context.Context) error

// plan has the seven days. On each, the clients trade first. Then comes the evening, and then the
// night, which ends with the next day.
var plan = [fixedDays]struct {
	what           string
	evening, night step
}{
	{"the day changes by the schedule", nil, (*week).midnight},
	{"the leader is killed as the day changes", (*week).fillBook, (*week).midnightWithKill},
	{"clients leave, and a replica is stopped", (*week).beginWeekend, (*week).midnight},
	{"a replica is down; the weekly reset", (*week).fillWeekendOrders, (*week).midnight},
	{"all replicas are stopped over midnight", (*week).replicaReturns, (*week).nightWithoutReplicas},
	{"the clients are back", nil, (*week).midnight},
	{"an operator begins the next day", nil, (*week).operatorsNewDay},
}

// Days returns how many days are played.
func (o *Options) Days() int {
	if o.Drawn {
		return drawnDays
	}
	return fixedDays
}

const fixedDays, drawnDays = 7, 4

const (
	// marketZone is west of Greenwich, so that its evening has another date than UTC.
	marketZone = "America/New_York"
	// opening is when the first day's trading begins, and when the stopped replicas start.
	opening = 9*time.Hour + 30*time.Minute
	// lastMoments is how long before midnight the clocks are set to. The replicas follow their
	// clocks within two seconds. The jump ends the clients' connections, and the rest is for their
	// logons. On a slow machine some are still away at midnight, which is a case as well.
	lastMoments = 3 * time.Second
)

// nextWednesday is the start of the first day, so that the weekend is in the middle of the week.
// Without a database of time zones the market's is UTC.
func nextWednesday(now time.Time) time.Time {
	zone, err := time.LoadLocation(marketZone)
	if err != nil {
		zone = time.UTC
	}
	t := now.In(zone)
	days := 1 + int(time.Wednesday+6-t.Weekday())%7
	return time.Date(t.Year(), t.Month(), t.Day()+days, 0, 0, 0, 0, zone)
}

// begins is a day's first moment, now the time on the clocks of replicas and clients.
func (w *week) begins(day int) time.Time { return w.first.AddDate(0, 0, day) }
func (w *week) now() time.Time           { return time.Now().Add(time.Duration(w.ahead.Load())) }
func (w *week) weekday() time.Weekday    { return w.begins(w.today).Weekday() }

func (w *week) setClocks(to time.Time) error {
	w.ahead.Store(int64(time.Until(to)))
	for _, t := range w.traders {
		t.line.clockWasSet()
	}
	return w.cluster.SetClocks(time.Duration(w.ahead.Load()))
}

// awaitVersion waits until all replicas vote, under the newest rules that their program knows.
func (w *week) awaitVersion(ctx context.Context) (*replicaapi.Status, error) {
	return w.awaitLeader(ctx, "the newest cluster version", func(s *replicaapi.Status, v cluster.Survey) bool {
		return s.ClusterVersion == s.Build.ClusterVersion && v.Voters() == w.o.Cluster.Replicas
	})
}

// playFixed plays the fixed plan, and judges it.
func (w *week) playFixed(ctx context.Context, report *Report) error {
	leader, err := w.createMarket(ctx)
	if err != nil {
		return err
	}
	w.days = []tradingDay{{leader.FeedSession, w.begins(1)}}
	if err := w.fundFirms(ctx); err != nil {
		return err
	}
	if err := w.everybody(ctx, (*trader).arrive); err != nil {
		return err
	}
	for i, day := range plan {
		for _, do := range []step{(*week).trade, (*week).moveMoney, day.evening, (*week).settle, day.night,
			(*week).beginMorning} {
			if do == nil {
				continue
			}
			if err := do(w, ctx); err != nil {
				return err
			}
		}
		w.reportDay(ctx, report, i, day.what, w.incidentsSoFar())
	}
	all, err := w.collect(ctx)
	if err == nil {
		report.judge(all)
	}
	return err
}

// reportDay adds a finished day to the report. The findings are those of all days so far.
func (w *week) reportDay(ctx context.Context, report *Report, day int, what string, findings []Finding) {
	if ctx.Err() == nil {
		w.ofFinishedDays = findings
	}
	report.Days = append(report.Days, Day{
		Weekday: w.begins(day).Weekday().String(), Date: w.begins(day).Format(time.DateOnly),
		Session: w.days[day].session, What: what,
	})
	w.o.Progress(day+1, report.Days[day])
}

func (w *week) trade(ctx context.Context) error { return w.everybody(ctx, (*trader).trade) }

// settle lets the subscribers catch up with the day's trading.
func (w *week) settle(ctx context.Context) error {
	leader, err := w.whole(ctx)
	if err != nil {
		return err
	}
	if leader.FeedSession != w.days[w.today].session {
		return fmt.Errorf("session %s has begun in the middle of the day", leader.FeedSession)
	}
	return w.awaitFeed(ctx, leader.FeedSession, leader.FeedNumber)
}

// awaitNextDay waits until the leader takes orders in the feed's next session.
func (w *week) awaitNextDay(ctx context.Context) (*replicaapi.Status, error) {
	return w.awaitLeader(ctx, "the next day", func(s *replicaapi.Status, _ cluster.Survey) bool {
		return s.FeedSession != w.days[w.today].session
	})
}

// dayBegan makes the leader's day the present one.
func (w *week) dayBegan(leader *replicaapi.Status) {
	w.today++
	w.morning, w.days = time.Unix(0, leader.Time), append(w.days, tradingDay{leader.FeedSession, w.begins(w.today + 1)})
}

const (
	// nightEvery is the time between a client's orders around midnight, nightOrders their bound.
	nightEvery  = 50 * time.Millisecond
	nightOrders = 100
)

// midnight lets the schedule change the day.
func (w *week) midnight(ctx context.Context) error {
	late := w.begins(w.today + 1).Add(-lastMoments)
	if err := w.setClocks(late); err != nil {
		return err
	}
	if _, err := w.awaitLeader(ctx, "the market's time to follow the clocks", func(s *replicaapi.Status, _ cluster.Survey) bool {
		return s.Time >= late.UnixNano()
	}); err != nil {
		return err
	}
	return w.overnight(ctx, func() {})
}

// overnight calls change, and waits for the next day. Meanwhile the clients whose numbers go on
// trade.
func (w *week) overnight(ctx context.Context, change func()) error {
	w.night = true
	night, dawn := context.WithCancel(ctx)
	var trading sync.WaitGroup
	for _, t := range w.traders {
		if t.resets == never && t.habit == staysOn && !t.dropCopy {
			trading.Go(func() {
				for n := 0; n < nightOrders && night.Err() == nil; n++ {
					if t.maker != nil {
						t.maker.quoteAtNight(night)
					} else {
						t.send(t.randomOrder())
					}
					wait.Sleep(night, nightEvery)
				}
			})
		}
	}
	change()
	leader, err := w.awaitNextDay(ctx)
	dawn()
	trading.Wait()
	w.night = false
	if err == nil {
		w.dayBegan(leader)
	}
	return err
}

// ballastOrders expire in many pieces, so that the change of day takes long enough to be hit.
const ballastOrders = 10_000

// fillBook enters day orders that cannot trade.
func (w *week) fillBook(ctx context.Context) error { return w.traders[0].rest(ctx, ballastOrders) }

// rest enters low bids in the quiet instrument.
func (t *trader) rest(ctx context.Context, orders int) error {
	for n := 1; n <= orders; n++ {
		t.send(order{symbol: quiet.symbol, side: buy, timeInForce: forDay, quantity: 1, price: quiet.tick * int64(1+n%50)})
		if n%100 == 0 {
			if err := t.answered(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// midnightWithKill kills the leader when the feed shows that the change of day has begun, and
// starts it again on the next day.
func (w *week) midnightWithKill(ctx context.Context) error {
	var victim int
	var at time.Time
	killed := make(chan error, 1)
	kill := func() {
		victim = w.cluster.Describe().Leader
		_, err := w.cluster.Kill(victim, true)
		at = w.now()
		killed <- err
	}
	w.feed.onClose.Store(&kill)
	if err := w.midnight(ctx); err != nil {
		return err
	}
	if err := w.wait(ctx, "the feed's end of market hours", func() bool { return len(killed) > 0 }); err != nil {
		return err
	}
	if err := <-killed; err != nil {
		return err
	}
	if _, err := w.awaitLeader(ctx, "the next leader", func(s *replicaapi.Status, _ cluster.Survey) bool {
		return s.ID != victim
	}); err != nil {
		return err
	}
	if err := w.awaitFeed(ctx, w.days[w.today].session, 1); err != nil {
		return err
	}
	w.killedMidway = w.feed.endedAfter(w.days[w.today-1].session, at)
	return w.cluster.Restart(victim)
}

// The orders of a client that leaves: the first fills on Friday, the second on Saturday.
const (
	weekendShares = 100
	fridayPrice   = 50_0000
	saturdayPrice = 49_0000
)

// beginWeekend sends clients away with open orders, fills some of these, and stops a follower.
func (w *week) beginWeekend(ctx context.Context) error {
	if err := w.each(ctx, func(t *trader) bool { return t.habit == leaves }, (*trader).leave); err != nil {
		return err
	}
	if err := w.sweep(ctx, fridayPrice); err != nil {
		return err
	}
	leader, err := w.whole(ctx)
	if err != nil {
		return err
	}
	w.absent = leader.ID%w.o.Cluster.Replicas + 1
	if err := w.logOutUnread(ctx, leader.ID); err != nil {
		return err
	}
	return w.stopUnderSlowReader(ctx, w.absent)
}

// leave enters the weekend's orders, and logs out. An OUCH order ends with its day.
func (t *trader) leave(ctx context.Context) error {
	o := order{symbol: quiet.symbol, side: buy, timeInForce: tillCancelled, quantity: weekendShares, price: fridayPrice}
	if t.ouch {
		o.timeInForce = forDay
	}
	if !t.dropCopy {
		t.send(o)
		o.price = saturdayPrice
		if !t.ouch {
			o.timeInForce, o.goodDays = tillDate, 1
		}
		t.send(o)
	}
	if err := t.settle(ctx); err != nil {
		return err
	}
	t.line.disconnect()
	t.away = true
	return nil
}

// sweep sells to all orders in the quiet instrument down to the price.
func (w *week) sweep(ctx context.Context, price int64) error {
	t := w.traders[0]
	t.send(order{symbol: quiet.symbol, side: sell, timeInForce: immediate,
		quantity: weekendShares * int64(len(w.traders)), price: price})
	return t.answered(ctx)
}

func (w *week) fillWeekendOrders(ctx context.Context) error { return w.sweep(ctx, saturdayPrice) }

// stop stops replicas as an operator does.
func (w *week) stop(replicas ...int) (err error) {
	for _, id := range replicas {
		err = errors.Join(err, w.cluster.Terminate(id))
	}
	for _, id := range replicas {
		err = errors.Join(err, w.cluster.Ended(id, w.o.Patience))
	}
	return err
}

func (w *week) replicaReturns(context.Context) error {
	id := w.absent
	w.absent = 0
	return w.cluster.Restart(id)
}

// nightWithoutReplicas stops all replicas on Sunday, and starts them on Monday. A day order rests,
// and an order that would trade with it waits for the first logon.
func (w *week) nightWithoutReplicas(ctx context.Context) error {
	t, bait := w.traders[0], order{symbol: quiet.symbol, side: sell, timeInForce: forDay, quantity: 10, price: quiet.mid}
	t.send(bait)
	if err := t.answered(ctx); err != nil {
		return err
	}
	var all []int
	for _, m := range w.cluster.Members() {
		all = append(all, m.ID)
	}
	if err := errors.Join(w.stop(all...), w.setClocks(w.begins(w.today+1).Add(opening))); err != nil {
		return err
	}
	bait.side, bait.timeInForce, bait.firstDay = buy, immediate, w.today+1
	t.send(bait)
	for _, id := range all {
		if err := w.cluster.Restart(id); err != nil {
			return err
		}
	}
	leader, err := w.awaitNextDay(ctx)
	if err == nil {
		w.dayBegan(leader)
	}
	return err
}

// operatorsNewDay ends the last day, so that its orders end too.
func (w *week) operatorsNewDay(ctx context.Context) error {
	w.days[w.today].ends = w.morning // it has no set time
	said, err := w.operate(ctx, "admin", "new-day", "--id", "last-day", "--numbers", "keep",
		"-c", w.cluster.Config(1))
	if err != nil {
		// The leader may have changed meanwhile. Then only the session tells whether the day has.
		if leader, bad := w.whole(ctx); bad != nil || leader.FeedSession == w.days[w.today].session {
			return err
		}
	}
	leader, bad := w.awaitNextDay(ctx)
	if bad != nil {
		return bad
	}
	if err == nil && !strings.Contains(string(said), leader.FeedSession) {
		w.incident(checkFeed, "admin new-day began session %s, but said: %s", leader.FeedSession, strings.TrimSpace(string(said)))
	}
	w.dayBegan(leader)
	return nil
}

// beginMorning has each client do what its part asks for after the night.
func (w *week) beginMorning(ctx context.Context) error {
	return w.each(ctx, func(t *trader) bool { return !t.away || w.weekday() == time.Monday }, (*trader).beginMorning)
}

func (t *trader) beginMorning(ctx context.Context) (err error) {
	day := t.w.weekday()
	reset := t.resets == daily || t.resets == weekly && (day == time.Sunday || t.away)
	c, isFIX := t.line.(*fixClient)
	switch {
	case t.away && reset:
		return t.renumber(ctx)
	case t.away:
		return t.arrive(ctx)
	case isFIX && reset && t.w.today < fixedDays:
		err = c.afterReset(ctx, day == time.Thursday || day == time.Monday)
	default:
		err = t.settle(ctx)
	}
	if err != nil || !isFIX || t.dropCopy || t.maker != nil {
		return err
	}
	return c.askYesterday(ctx)
}
