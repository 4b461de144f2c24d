package leader

import (
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/planted"
	"exchange/internal/server/peers"
)

// The book keeps calendars and the ends of calls, but has no clock. The leader looks at them ten
// times a second, and proposes what is due in front of the clients' commands. So no order of a new
// leader, or after an outage, meets a phase that is over.

const (
	// phasesEvery divides a second, so the leader looks at each time of a calendar.
	phasesEvery = int64(100 * time.Millisecond)
	// lateClose is how late a day may begin for the closing auctions of the day before to run.
	lateClose = int64(time.Minute)
)

// phaseWatch is what a leader needs for that.
type phaseWatch struct {
	looked int64 // the time of day of the last look, in units of phasesEvery
	// unconfirmed is since when a time of a calendar waits for the other replicas' clocks,
	// monotonic ns; 0: none does. Clients' commands wait with it, for clocksTimeout at most.
	unconfirmed int64
	holdsOrders bool
}

// watchPhases queues the commands that are due. The queue is empty.
func (l *Leader) watchPhases(wall int64) {
	p, m := &l.phases, l.r.Market()
	if !l.ready || m.Behaviour() < book.VenueBehaviour {
		return
	}
	l.FollowSchedule()
	if l.DayIsChanging() || l.day.holdsOrders(l.r.Wall) {
		return // the phases that are due belong to the next day
	}
	p.looked = wall / phasesEvery
	if planted.Bug("phases are looked at once a second") && p.looked%10 != 5 {
		return
	}
	held := false
	l.queue = slices.DeleteFunc(m.AppendPhaseCommands(l.queue, max(wall, l.r.LastTime()), l.day.zone, l.r.Secret),
		func(c book.Command) bool { // a close ends orders, so one clock alone does not decide it
			unconfirmed := c.Kind == book.SetPhase && !l.clocksReached(c.Expire)
			held = held || unconfirmed
			return unconfirmed || c.Kind == book.SetPhase && l.day.unknownZone != nil
		})
	switch {
	case !held:
		p.unconfirmed, p.holdsOrders = 0, false
	case p.unconfirmed == 0:
		p.unconfirmed, p.holdsOrders = l.r.Monotonic(), true
	case p.holdsOrders && l.r.Monotonic()-p.unconfirmed >= clocksTimeout:
		p.holdsOrders = false
		l.r.Log.Error().Err(peers.ErrClocksDiffer).Msg("instruments cannot follow their calendars; use exchange admin phase")
	}
}

// closing is how far the closes before a day have come.
type closing struct {
	day  int64 // when that day begins, ns since the Unix epoch
	done int   // steps
}

// closeBeforeDay takes the next step before a day that is due, and reports whether the day can
// begin. Otherwise the new day would end the orders of the closing auctions.
//
//  1. The closes that are due are made, without their random ends.
//  2. The closing calls that are left are finished, without a further extension.
//
// Each step waits for the auctions before it. After an outage it is too late for them.
func (l *Leader) closeBeforeDay() (closed bool) {
	m, c := l.r.Market(), &l.day.closing
	late := l.r.Wall()-l.day.nextDay > lateClose
	if m.Behaviour() < book.IsolationBehaviour {
		if m.Behaviour() >= book.VenueBehaviour && !late {
			l.queueCloses()
		}
		return true
	}
	if c.day != l.day.nextDay {
		*c = closing{day: l.day.nextDay}
	}
	for queued := len(l.queue); len(l.queue) == queued; {
		if awaitsAuctions(m) {
			return false
		}
		c.done++
		switch {
		case c.done == 1 && late:
			l.holdCalls(shortestHold)
		case c.done == 1:
			l.queueCloses()
		case c.done == 2:
			for number := 1; number <= m.NumInstruments(); number++ {
				if m.PhaseStatus(uint16(number)).Phase == book.PhaseClosingCall {
					l.queue = append(l.queue, book.FinishClose(uint16(number)))
				}
			}
		default:
			return true
		}
	}
	l.asked = m.Index() + uint64(len(l.queue))
	return false
}

// awaitsAuctions reports whether the market has work left that a close has to wait for. A large
// order in continuous trading is none: the end of the day stops it.
func awaitsAuctions(m *book.Market) bool {
	if m.Behaviour() < book.TurnsBehaviour {
		return m.Unfinished() != 0 && mayHaveCalls(m)
	}
	return m.HasAuctionWork()
}

func (l *Leader) queueCloses() {
	for _, c := range l.r.Market().AppendPhaseCommands(nil, max(l.day.nextDay, l.r.LastTime()), l.day.zone, 0) {
		if c.Kind == book.SetPhase && book.TradingPhase(c.Code) == book.PhaseClosed {
			l.queue = append(l.queue, c)
		}
	}
}
