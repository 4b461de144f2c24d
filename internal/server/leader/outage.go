package leader

import (
	"cmp"
	"slices"
	"time"

	"exchange/book"
)

// In an outage no client can cancel, and much becomes overdue. Before the first order, each new
// leader cancels the orders of the sessions whose grace has ended. After an outage it also holds
// all auctions until clients have had time to return.

const (
	// outageAfter is how long nothing is decided in an outage, unless all replicas start again.
	outageAfter = int64(5 * time.Second)
	// shortestHold and longestHold bound how long auctions wait for clients.
	shortestHold, longestHold = 10 * time.Second, 5 * time.Minute
)

// outageWatch is what a leader has left to do about an outage.
type outageWatch struct {
	// checked: the graces have been looked at in this leadership.
	happened, checked bool
	// cancels are those of the sessions that had left before the outage, the earliest first. The
	// gateways begin all graces again, so they would come too late.
	cancels []dueCommand
}

// dueCommand is due at a time, ns since the Unix epoch.
type dueCommand struct {
	at int64
	book.Command
}

// followsOutage reports whether a leadership that begins now ends an outage.
func (l *Leader) followsOutage() bool {
	last := l.r.Market().Time()
	silence := l.r.Wall() - last
	return last != 0 && silence > min(l.r.Monotonic()-l.started, outageAfter)
}

// returnFromOutage queues what a new leader has overdue, and reports whether there is any.
func (l *Leader) returnFromOutage() bool {
	m, o := l.r.Market(), &l.outage
	if o.checked || m.Behaviour() < book.IsolationBehaviour {
		return false
	}
	reconnect := l.r.Config.Gateway.ReconnectGrace.D()
	hold := max(shortestHold, reconnect)
	for number := 1; number <= m.NumSessions(); number++ {
		s := m.Session(uint16(number))
		if s.Flags&book.CancelOnDisconnect == 0 || s.OpenOrders+s.Waiting == 0 {
			continue
		}
		if cancel, grace, applies := l.r.CancelOnDisconnect(uint16(number)); s.Connected {
			hold = max(hold, reconnect+grace+time.Second)
		} else if applies && s.LeftAt != 0 {
			o.cancels = append(o.cancels, dueCommand{s.LeftAt + int64(grace), cancel})
		}
	}
	slices.SortStableFunc(o.cancels, func(a, b dueCommand) int { return cmp.Compare(a.at, b.at) })
	o.checked = true
	l.queueDueCancels(l.r.Wall())
	if o.happened {
		l.holdCalls(min(hold, longestHold))
	} else {
		o.cancels = nil // a logon that is being checked may have come in time
	}
	l.asked = m.Index() + uint64(len(l.queue))
	return len(l.queue) > 0
}

// queueDueCancels leaves a session to the gateway if its logon came in time and is being checked.
func (l *Leader) queueDueCancels(wall int64) {
	for o := &l.outage; len(o.cancels) > 0 && o.cancels[0].at <= wall && !l.DayIsChanging(); o.cancels = o.cancels[1:] {
		if c := &o.cancels[0]; !l.r.TakeOverCancel(&c.Command, l.r.Monotonic()-(wall-c.at)) {
			l.queue = append(l.queue, c.Command)
		}
	}
}

// holdCalls lets no call end by itself for some time, or until the next day if that comes sooner.
func (l *Leader) holdCalls(hold time.Duration) {
	if !mayHaveCalls(l.r.Market()) {
		return
	}
	l.FollowSchedule()
	now := max(l.r.Wall(), l.r.LastTime())
	until := now + int64(hold)
	if l.day.nextDay > now {
		until = min(until, l.day.nextDay)
	}
	l.queue = append(l.queue, book.HoldCalls(until))
	l.r.Log.Info().Time("until", time.Unix(0, until)).Msg("auctions wait for clients to return from the outage")
}

// mayHaveCalls reports whether an instrument is in a call, or a calendar may begin one.
func mayHaveCalls(m *book.Market) bool {
	for number := 1; number <= m.NumInstruments(); number++ {
		if n := uint16(number); m.PhaseStatus(n).Phase.IsCall() || m.InstrumentRules(n).Calendar != "" {
			return true
		}
	}
	return false
}
