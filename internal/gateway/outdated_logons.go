package gateway

import "exchange/book"

// A FIX Logon can wait for seconds: for its password check, or in its replica's stream. Its client
// may give up, and log on at another replica. The older Logon must then not be accepted. It would
// reset the sequence numbers without the client's knowledge, or take one of those after a reset.

// acceptedLogons has each session's last accepted Logon that this replica has applied. The loop's
// own.
type acceptedLogons map[uint16]acceptedLogon

// acceptedLogon has a SendingTime, and when this replica applied it; ns since the Unix epoch.
type acceptedLogon struct {
	sent, applied int64
	reset         bool // it has reset the sequence numbers
}

// note takes an applied Logon with its events.
func (all *acceptedLogons) note(c *book.Command, events []book.Event, wall int64) {
	for i := range events {
		if e := &events[i]; e.Kind == book.SessionMessageSent && e.Code == book.MsgLogon {
			if *all == nil {
				*all = acceptedLogons{}
			}
			sent, _ := c.SentAndArrived()
			(*all)[c.Session] = acceptedLogon{sent, wall, e.Flags&book.ResetNumbers != 0}
		}
	}
}

// outdate tells whether the session's accepted Logon is later than this one. The client's clock and
// the exchange's must both say so: a clock that was set back must not keep a client out.
func (all acceptedLogons) outdate(c *book.Command, wall int64) bool {
	last := all[c.Session]
	sent, arrived := c.SentAndArrived()
	// Some clients stamp whole seconds. Then the numbers show that a Logon is from before a reset.
	older := sent < last.sent || sent == last.sent && last.reset && c.InSeq > 1 && c.Flags&book.ResetNumbers == 0
	// An OUCH login has no times, and its account may have the number of a removed FIX session.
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
