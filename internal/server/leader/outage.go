package leader

import (
	"cmp"
	"slices"
	"time"

	"exchange/book"
)

// During an outage of the whole cluster, clients cannot cancel their orders, and timers become
// overdue. So before a new leader accepts the first order, it cancels the orders of the sessions
// whose grace period for cancel-on-disconnect has ended. After an outage, it also deletes all
// quotes, and delays all auctions until clients have had time to reconnect.
//
// A session that has lost its connection in the outage counts as disconnected since the outage
// began. Its grace period has been running since then.

const (
	// outageAfter is how long the log must have had no command, in ns, for a new leader to assume
	// that the cluster had an outage. The leader also assumes an outage if the last command is
	// older than the start of its own replica.
	outageAfter = int64(5 * time.Second)
	// leaderlessAfter is the silence, in ns, that an idle market with a leader never has.
	leaderlessAfter = 2 * timeMarkEvery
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
	// The field began is the time of the last command before this leadership, and ended is the
	// start of this leadership. Both are in ns since the Unix epoch.
	began, ended int64
	// The slice doubted has the cancels for the sessions that were connected when the outage began,
	// as long as their replicas may have kept the connections.
	doubted []dueCommand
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
// leadership. It reports whether the queue has any commands afterwards.
func (l *Leader) returnFromOutage() bool {
	m, o := l.r.Market(), &l.outage
	if o.checked {
		return false
	}
	reconnect := l.r.Config.Gateway.ReconnectGrace.D()
	hold := max(shortestHold, reconnect)
	for number := 1; number <= m.NumSessions(); number++ {
		s := m.Session(uint16(number))
		if !losesOrdersIfAbsent(s) {
			continue
		}
		if cancel, grace, applies := l.r.CancelOnDisconnect(uint16(number)); s.Connected {
			hold = max(hold, reconnect+grace+time.Second)
			if applies && o.happened {
				o.doubted = append(o.doubted, dueCommand{o.began + int64(grace), cancel})
			}
		} else if applies && s.LeftAt != 0 {
			o.cancels = append(o.cancels, dueCommand{s.LeftAt + int64(grace), cancel})
		}
	}
	l.disconnectLost()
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

// disconnectLost queues a Disconnect for each doubted session that has lost its connection, and
// schedules its cancel. It does not wait for that proof if the cluster was without a leader for the
// whole grace period, because another replica may take orders first.
func (l *Leader) disconnectLost() {
	m, o := l.r.Market(), &l.outage
	o.doubted = slices.DeleteFunc(o.doubted, func(c dueCommand) bool {
		if s := m.Session(c.Session); !s.Connected || s.Epoch != c.Epoch {
			return true
		}
		overdue := c.at <= o.ended && o.ended-o.began > leaderlessAfter
		if m.GatewayOf(c.Session) != 0 && !overdue {
			return false
		}
		l.queue = append(l.queue, book.Command{Kind: book.Disconnect, Session: c.Session, Epoch: c.Epoch})
		o.cancels = append(o.cancels, c)
		return true
	})
	slices.SortStableFunc(o.cancels, func(a, b dueCommand) int { return cmp.Compare(a.at, b.at) })
}

// followGateway is called for an applied Gateway command while sessions are doubted. A replica that
// keeps its stream for a while after the outage has kept its connections too.
func (l *Leader) followGateway(c *book.Command) {
	if c.Time-l.outage.ended > int64(shortestHold) {
		l.outage.doubted = nil
	} else if c.Code == book.GatewayOpens || c.Code == book.GatewayCloses {
		l.disconnectLost()
	}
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
