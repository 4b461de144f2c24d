package fix

// With the usual HeartBtInt of 30 s, a hung program keeps its orders for more than a minute. A
// short HeartBtInt is no cure: a venue may refuse it, and it would also disconnect slow programs
// that have nothing to lose. So a client can promise more than its HeartBtInt:
//
//  1. Its Logon asks for the period, and lists the Heartbeat as a message that it sends (384=1,
//     372=0, 385=S). Older releases ignore that group.
//  2. The client sends a message in each promisedInterval, also while it works through a backlog.
//  3. The acceptor closes the connection after hungAfter without a message, but only if the
//     disconnect ends orders: with cancel on disconnect, or once the client has quoted.

// These times are in ns.
const (
	promisedInterval = nanosPerSecond
	hungAfter        = 4 * nanosPerSecond
)

func (e *encoder) promiseHeartbeats() {
	e.char(tagNoMsgTypes, '1')
	e.char(tagRefMsgType, '0')
	e.char(tagMsgDirection, 'S')
}

func promisesHeartbeats(logon *Message) bool {
	return string(logon.get(tagRawData)) == periodQuestion && logon.is(tagRefMsgType, '0') && logon.is(tagMsgDirection, 'S')
}

// watchesForHang reports whether hungAfter is the limit of the client's silence.
func (a *Acceptor) watchesForHang() bool {
	return a.logon.promisesHeartbeats && (a.session.CancelOnDisconnect || a.quoted) && a.timers.heartbeat*12/5 > hungAfter
}

// Heartbeat sends a Heartbeat if one is due. Tick does that too, but must not run within
// ReceiveEach. So a slow program calls Heartbeat between two messages, to show that it works.
func (i *Initiator) Heartbeat(now int64) {
	interval := i.timers.heartbeat
	if i.promisesHeartbeats {
		interval = promisedInterval
	}
	if i.state == initiatorActive && interval != 0 && now-i.timers.lastOut >= interval {
		i.admin(now, "0", func(*encoder) {})
	}
}
