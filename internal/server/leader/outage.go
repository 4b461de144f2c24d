package leader

import (
	"cmp"
	"slices"
	"time"

	"exchange/book"
)

// During an outage of the whole cluster, clients cannot cancel their orders, and timers become
// overdue. So before a new leader accepts the first order, it cancels the orders of the sessions
// whose grace period for cancel-on-disconnect has ended. After an outage, it also delays all
// auctions until clients have had time to reconnect.

const (
	// outageAfter is how long the log must have had no command, in ns, for a new leader to assume
	// that the cluster had an outage. The leader also assumes an outage if the last command is
	// older than the start of its own replica.
	outageAfter = int64(5 * time.Second)
	// shortestHold and longestHold bound how long auctions are delayed after an outage, so that
	// clients can reconnect. The delay ends earlier if the next day begins. A leader that is late
	// in closing a day also delays auctions, by shortestHold.
	shortestHold, longestHold = 10 * time.Second, 5 * time.Minute
)

// outageWatch has what a new leader still has to do because of an outage.
type outageWatch struct {
	// The flag happened is true if the cluster had an outage just before this replica became the
	// leader. The flag checked is true once returnFromOutage has looked for overdue
	// cancel-on-disconnect commands.
	happened, checked bool
	// The slice cancels has the cancel-on-disconnect commands for the sessions that had
	// disconnected before the outage, the earliest first. The leader proposes them itself, because
	// the gateways restart all grace periods and so would cancel too late.
	cancels []dueCommand
}

// dueCommand is a command with the time at which it is due, in ns since the Unix epoch.
type dueCommand struct {
	at int64
	book.Command
}

// followsOutage reports whether the cluster has had an outage before the leadership that begins
// now.
func (l *Leader) followsOutage() bool {
	last := l.r.Market().Time()
	silence := l.r.Wall() - last
	return last != 0 && silence > min(l.r.Monotonic()-l.started, outageAfter)
}

// returnFromOutage queues the cancel-on-disconnect commands that are overdue when a leadership
// begins. After an outage, it also queues the command that delays auctions. It does so once per
// leadership, and only from cluster version 14 (book.IsolationBehaviour) on. It reports whether the
// queue has any commands afterwards.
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
		o.cancels = nil // without an outage, the gateways cancel when the remaining grace periods end
	}
	l.asked = m.Index() + uint64(len(l.queue))
	return len(l.queue) > 0
}

// queueDueCancels queues the cancel-on-disconnect commands that are due at the given time of day.
// If a session's client has sent a logon in time, and the gateway is still checking that logon, the
// gateway takes over that cancel. While the day is changing, queueDueCancels queues nothing.
func (l *Leader) queueDueCancels(wall int64) {
	for o := &l.outage; len(o.cancels) > 0 && o.cancels[0].at <= wall && !l.DayIsChanging(); o.cancels = o.cancels[1:] {
		if c := &o.cancels[0]; !l.r.TakeOverCancel(&c.Command, l.r.Monotonic()-(wall-c.at)) {
			l.queue = append(l.queue, c.Command)
		}
	}
}

// holdCalls queues a command that keeps call phases from ending by themselves. The command has
// effect for the given duration, or until the next day begins if that is sooner. holdCalls queues
// nothing if no instrument is in a call phase or has a calendar.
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

// mayHaveCalls reports whether any instrument is in a call phase, or has a calendar that may begin
// one.
func mayHaveCalls(m *book.Market) bool {
	for number := 1; number <= m.NumInstruments(); number++ {
		if n := uint16(number); m.PhaseStatus(n).Phase.IsCall() || m.InstrumentRules(n).Calendar != "" {
			return true
		}
	}
	return false
}
