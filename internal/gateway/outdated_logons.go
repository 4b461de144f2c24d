package gateway

import "exchange/book"

// A logon can wait for seconds: in the socket of a frozen replica, for its password check, or in
// its replica's stream. Its client may give up, and log on at another replica. The older logon must
// then not be accepted. It would end the new connection, or reset the sequence numbers without the
// client's knowledge, or take one of those after a reset.
//
//  1. The gateway adds to the Logon command how long the logon has waited, and whether its client
//     has left (client.Stamp).
//  2. The leader marks an outdated Logon (Entry.admitLogon), and the market drops it.
//
// A FIX Logon has the client's SendingTime. An OUCH login has none, so the leader compares the
// times at which two logins arrived. Only the gateway's clock shows that a login has waited in the
// stream, but a clock that is behind must not keep a client out. So the acceptor repeats a dropped
// login once, and the gateway then states only how long that login has waited.

// Stamp is that of an eventloop.Owner.
func (c *client) Stamp(logon *book.Command) {
	on := &c.g.e.on
	w := logonWait{waited: on.Monotonic() - c.logonRead + c.logonAge, left: c.HungUp()}
	w.storeIn(logon)
	if logon.Protocol != book.OUCH {
		sent, read := logon.SentAndArrived()
		logon.LogonTimes(sent, read-c.logonAge)
	} else if !c.stamped {
		logon.LogonTimes(0, on.Wall()-w.waited)
	}
	c.stamped = true
}

// admitLogon marks a Logon command that the market must drop.
func (e *Entry) admitLogon(c *book.Command) {
	m, wall := e.on.Market(), e.on.Wall()
	canDrop := m.Behaviour() >= book.IsolationBehaviour
	switch {
	case canDrop && (e.accepted.outdate(c, wall) || isGivenUp(m, c)), e.continuesOldMarket(c):
		c.Reason = book.LogonOutdated
	case c.Protocol == book.OUCH:
		e.accepted.put(c, false, wall) // an older login may follow before this one is applied
	}
}

// isGivenUp reports whether the client of a Logon has left, while the session has a connection at
// another replica.
func isGivenUp(m *book.Market, c *book.Command) bool {
	if !logonWaitOf(c).left || int(c.Session) > m.NumSessions() {
		return false
	}
	holder := m.GatewayOf(c.Session)
	return holder != 0 && holder != c.Gateway()
}

// acceptedLogons has each session's last accepted Logon that this replica has applied. The loop's
// own.
type acceptedLogons map[uint16]acceptedLogon

// acceptedLogon has a Logon's SendingTime, when it arrived, and when this replica applied it; ns
// since the Unix epoch.
type acceptedLogon struct {
	sent, arrived, applied int64
	gateway                int
	reset                  bool // it has reset the sequence numbers
}

// note takes an applied Logon with its events.
func (all *acceptedLogons) note(c *book.Command, events []book.Event, wall int64) {
	for i := range events {
		if e := &events[i]; e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon {
			all.put(c, e.Flags&book.ResetNumbers != 0, wall)
		}
	}
}

// put makes a Logon the last one of its session.
func (all *acceptedLogons) put(c *book.Command, reset bool, wall int64) {
	if *all == nil {
		*all = acceptedLogons{}
	}
	sent, _ := c.SentAndArrived()
	(*all)[c.Session] = acceptedLogon{sent, arrivalOf(c, min(c.Time, wall)), wall, c.Gateway(), reset}
}

// arrivalOf returns when a logon arrived, given the time at which the leader took it. That is the
// earlier of two estimates: by its wait, and by its gateway's clock if the command has that time.
func arrivalOf(c *book.Command, taken int64) int64 {
	byWait := taken - logonWaitOf(c).waited
	if _, byClock := c.SentAndArrived(); byClock != 0 {
		return min(byWait, byClock)
	}
	return byWait
}

// outdate tells whether the session's accepted Logon is later than this one. In FIX, the client's
// clock and the exchange's must both say so: a clock that was set back must not keep a client out.
func (all acceptedLogons) outdate(c *book.Command, wall int64) bool {
	last := all[c.Session]
	if c.Protocol == book.OUCH {
		// A gateway chooses between two logins of its own.
		return last.gateway != c.Gateway() && arrivalOf(c, wall) < last.arrived && last.applied <= wall
	}
	sent, arrived := c.SentAndArrived()
	// Some clients stamp whole seconds. Then the numbers show that a Logon is from before a reset.
	older := sent < last.sent || sent == last.sent && last.reset && c.InSeq > 1 && c.Flags&book.ResetNumbers == 0
	return sent != 0 && c.Epoch == 0 && older && arrived < last.applied && last.applied <= wall
}

// continuesOldMarket reports whether a session's first FIX Logon after the reset of a demo has a
// sequence number from before it. The market would ask for the missing messages, and so execute the
// old market's orders. A drop copy would take the new reports for the continuation of its old ones.
func (e *Entry) continuesOldMarket(c *book.Command) bool {
	if e.cfg.ResetAt == 0 || c.Protocol != book.FIX || c.InSeq == 1 || c.Flags&book.ResetNumbers != 0 {
		return false
	}
	m := e.on.Market()
	return int(c.Session) <= m.NumSessions() && m.Session(c.Session).Epoch == 0
}
