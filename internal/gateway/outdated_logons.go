package gateway

import "exchange/book"

// A logon can wait for seconds: in the socket of a frozen replica, for its password check, or on
// its way to the leader. Meanwhile its client may give up, and log on at another replica. The older
// logon must then be dropped. Otherwise it would end the new connection, reset the sequence numbers
// without the client's knowledge, or use up a sequence number after a reset.
//
//  1. The gateway records in the Logon command how long the logon has waited, and whether its
//     client has left (client.Stamp).
//  2. The leader marks an outdated Logon (Entry.admitLogon), and the market drops it.
//
// A FIX Logon has the client's SendingTime. An OUCH login has no timestamp, so the leader compares
// the arrival times of two logins. Only the gateway's clock can show that a login was delayed on
// its way to the leader, but a clock that is behind must not lock a client out. So the acceptor
// repeats a dropped login once, and the gateway then states only how long that login has waited.

// Stamp implements eventloop.Owner. It records in a Logon command when the logon arrived, how long
// it has waited, and whether the client has closed the connection.
func (c *client) Stamp(logon *book.Command) {
	on := &c.g.e.on
	w := logonWait{waited: on.Monotonic() - c.logonRead + c.logonAge, left: c.HungUp(), movesFrom: c.movesFrom}
	w.storeIn(logon)
	if logon.Protocol != book.OUCH {
		sent, read := logon.SentAndArrived()
		logon.LogonTimes(sent, read-c.logonAge)
	} else if !c.stamped {
		logon.LogonTimes(0, on.Wall()-w.waited)
	}
	c.stamped = true
}

// admitLogon marks an outdated Logon command, so that the market drops it.
func (e *Entry) admitLogon(c *book.Command) {
	m, wall := e.on.Market(), e.on.Wall()
	switch {
	case e.accepted.outdate(c, wall), isGivenUp(m, c), e.continuesOldMarket(c):
		c.Reason = book.LogonOutdated
	case c.Protocol == book.OUCH:
		// The login is recorded now, because an older login may arrive before this one is applied.
		e.accepted.put(c, false, wall)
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

// acceptedLogons maps each session to its last accepted Logon. Only the replica's loop uses it.
type acceptedLogons map[uint16]acceptedLogon

// acceptedLogon holds a Logon's SendingTime, its arrival time, and the time at which this replica
// applied it. All three are in ns since the Unix epoch.
type acceptedLogon struct {
	sent, arrived, applied int64
	gateway                int
	// The field reset is true if the Logon reset the session's sequence numbers.
	reset bool
}

// note records an applied Logon command if its events show that the market accepted it.
func (all *acceptedLogons) note(c *book.Command, events []book.Event, wall int64) {
	for i := range events {
		if e := &events[i]; e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon {
			all.put(c, e.Flags&book.ResetNumbers != 0, wall)
		}
	}
}

// put records c as the last accepted Logon of its session.
func (all *acceptedLogons) put(c *book.Command, reset bool, wall int64) {
	if *all == nil {
		*all = acceptedLogons{}
	}
	sent, _ := c.SentAndArrived()
	(*all)[c.Session] = acceptedLogon{sent, arrivalOf(c, min(c.Time, wall)), wall, c.Gateway(), reset}
}

// arrivalOf estimates when a logon arrived, by subtracting its wait from the time at which the
// leader took it. If the command carries an earlier arrival time from its gateway's clock,
// arrivalOf returns that time instead.
func arrivalOf(c *book.Command, taken int64) int64 {
	byWait := taken - logonWaitOf(c).waited
	if _, byClock := c.SentAndArrived(); byClock != 0 {
		return min(byWait, byClock)
	}
	return byWait
}

// outdate reports whether the session's last accepted Logon is newer than c. For FIX, the client's
// clock and the exchange's clock must agree on that, so that a clock that was set back cannot lock
// a client out.
func (all acceptedLogons) outdate(c *book.Command, wall int64) bool {
	last := all[c.Session]
	if c.Protocol == book.OUCH {
		// If both logins came through the same gateway, that gateway chooses between them.
		return last.gateway != c.Gateway() && arrivalOf(c, wall) < last.arrived && last.applied <= wall
	}
	sent, arrived := c.SentAndArrived()
	// Some clients send times in whole seconds. If the times are equal, a sequence number above 1
	// shows that the Logon was sent before the reset.
	older := sent < last.sent || sent == last.sent && last.reset && c.InSeq > 1 && c.Flags&book.ResetNumbers == 0
	return sent != 0 && c.Epoch == 0 && older && arrived < last.applied && last.applied <= wall
}

// continuesOldMarket reports whether a session's first FIX Logon after a demo's reset continues the
// old sequence numbers. If the market accepted that Logon, it would request the missing messages,
// and execute the old orders again. A drop copy would mistake the new reports for a continuation of
// its old reports.
func (e *Entry) continuesOldMarket(c *book.Command) bool {
	if e.cfg.ResetAt == 0 || c.Protocol != book.FIX || c.InSeq == 1 || c.Flags&book.ResetNumbers != 0 {
		return false
	}
	m := e.on.Market()
	return int(c.Session) <= m.NumSessions() && m.Session(c.Session).Epoch == 0
}
