package server

import (
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/replicaapi"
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
	// monotonic ns; 0: none does. Clients' commands wait with it, for clocksPatience at most.
	unconfirmed int64
	holdsOrders bool
}

// watchPhases queues the commands that are due. The queue is empty.
func (l *leadership) watchPhases(r *Replica, wall int64) {
	p, m := &l.phases, r.market
	if !l.ready || m.Behaviour() < book.VenueBehaviour {
		return
	}
	if l.followSchedule(r); l.dayIsChanging(m) || l.day.holdsOrders(r.host.wall) {
		return // the phases that are due belong to the next day
	}
	p.looked = wall / phasesEvery
	if planted("phases are looked at once a second") && p.looked%10 != 5 {
		return
	}
	waits := false
	l.queue = slices.DeleteFunc(m.AppendPhaseCommands(l.queue, max(wall, r.lastTime), l.day.zone, r.host.secret),
		func(c book.Command) bool { // a close ends orders, so one clock alone does not decide it
			unconfirmed := c.Kind == book.SetPhase && !r.clocksReached(c.Expire)
			waits = waits || unconfirmed
			return unconfirmed || c.Kind == book.SetPhase && l.day.unknownZone != nil
		})
	switch {
	case !waits:
		p.unconfirmed, p.holdsOrders = 0, false
	case p.unconfirmed == 0:
		p.unconfirmed, p.holdsOrders = r.host.monotonic(), true
	case p.holdsOrders && r.host.monotonic()-p.unconfirmed >= clocksPatience:
		p.holdsOrders = false
		r.log.Error().Err(errClocksDiffer).Msg("instruments cannot follow their calendars; use exchange admin phase")
	}
}

// closeBeforeDay queues the closes that are due when the next day begins, without their random
// ends. Otherwise the new day would end the orders of the closing auctions. After an outage it is
// too late for those auctions.
func (l *leadership) closeBeforeDay(r *Replica) {
	if r.market.Behaviour() < book.VenueBehaviour || r.host.wall()-l.day.nextDay > lateClose {
		return
	}
	for _, c := range r.market.AppendPhaseCommands(nil, max(l.day.nextDay, r.lastTime), l.day.zone, 0) {
		if c.Kind == book.SetPhase && book.TradingPhase(c.Code) == book.PhaseClosed {
			l.queue = append(l.queue, c)
		}
	}
}

// warnOfStuckCall logs that a call has been extended without an end.
func (r *Replica) warnOfStuckCall(events []book.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == book.CallTimed && e.CallTiming().EndsAt == 0 {
			r.log.Warn().Int("replica", r.cfg.ID).Str("symbol", r.market.InstrumentEntry(e.Instrument).Name).
				Msg("an auction price is beyond the wide corridor; " + replicaapi.StuckCallAdvice)
		}
	}
}

func phaseMetrics(p replicaapi.PhasesStatus) []metric {
	all := []metric{gauge("exchange_calls_needing_operator",
		"Instruments whose auction price is beyond the wide corridor: only an operator ends their calls.", p.NeedOperator)}
	for _, name := range replicaapi.PhaseNames {
		all = append(all, gauge("exchange_instruments", "Listed instruments, by phase.", p.Instruments[name], "phase", name))
	}
	return all
}

// countedPhases takes a pass over all instruments. It is counted when somebody asks, and otherwise
// the less often the more instruments there are.
type countedPhases struct {
	replicaapi.PhasesStatus
	at int64 // monotonic ns
}

func (c *countedPhases) update(m *book.Market, now int64, wanted bool) {
	if now-c.at < int64(m.NumInstruments())*int64(50*time.Microsecond) && !wanted {
		return
	}
	*c = countedPhases{replicaapi.PhasesStatus{Instruments: map[string]int{}}, now}
	var counts [len(replicaapi.PhaseNames)]int
	for i := range m.NumInstruments() {
		number := uint16(i + 1)
		switch in, s := m.Instrument(number), m.PhaseStatus(number); {
		case m.InstrumentEntry(number).Retired:
		case in.State == 'H':
			counts[len(counts)-1]++
		default:
			if counts[s.Phase]++; !s.NeedsOperator {
				continue
			}
			if c.NeedOperator++; len(c.First) < differencesNamed {
				c.First = append(c.First, m.InstrumentEntry(number).Name)
			}
		}
	}
	for i, n := range counts {
		if n > 0 {
			c.Instruments[replicaapi.PhaseNames[i]] = n
		}
	}
}
