// Package ouch is the OUCH adapter of the event loop: it connects an ouch.Acceptor with a
// connection and with the report store. Who may log in is decided by its directory.
package ouch

import (
	"io"
	"math"
	"time"

	"exchange/book"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/store/reports"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

const (
	// busyAfter is how long the inbox may be full before a client is notified, busyEvery how often
	// at most.
	busyAfter = time.Millisecond
	busyEvery = int64(time.Second)
	busyText  = "busy: orders arrive faster than the exchange commits them; yours are queued, and nothing is lost"
	// lingerFor is how long the socket stays open behind the end of session, ns. The system may
	// still hold megabytes for a slow reader, and drops them if input reaches a closed socket.
	lingerFor = int64(time.Minute)
)

// Claims are the methods of an ouch.Directory that the adapter has for its directory.
type Claims interface {
	Claim(session uint16)
	Stream(session uint16) (first, next uint64)
}

// Adapter is an eventloop.Adapter.
type Adapter struct {
	*ouch.Acceptor
	// NeedsDisk reports whether the optional fields of any of the reports must be read from the
	// disk. It must be set before the first step of the connection.
	NeedsDisk func(reports []book.Event) bool

	conn   *eventloop.Conn
	store  *reports.Store
	stream *reports.Reader // nil until the login is answered
	// When the client was last notified, and when the end of session was written; ns since the Unix
	// epoch, 0: never.
	busyAt, endedAt int64
	// released: the socket need not stay open behind the end of session.
	released bool
	reports  [eventloop.ReportsAtOnce]book.Event
}

// New makes the adapter of a connection, and starts the time limit for its login. directory makes
// the acceptor's directory, whose Account may wait.
func New(conn *eventloop.Conn, store *reports.Store, directory func(Claims) ouch.Directory) *Adapter {
	a := &Adapter{conn: conn, store: store}
	a.Acceptor = ouch.NewAcceptor(directory(a), conn.Wall())
	return a
}

// Room is 0 while the acceptor's input waits. Otherwise the acceptor takes all.
func (a *Adapter) Room() int {
	if a.Pending() {
		return 0
	}
	return math.MaxInt
}

// Receive takes input. Before the login that may check a password and read the archive.
func (a *Adapter) Receive(b []byte) int {
	if a.Session() == 0 && !a.conn.MayWait() {
		return 0
	}
	return a.Acceptor.Receive(a.conn.Wall(), b)
}

// Follow gives the acceptor the events without a sequence number, and then the next reports.
func (a *Adapter) Follow() (more bool) {
	for range len(a.conn.Events) {
		if a.Pending() && !a.Active() { // the acceptor checks that this is the stream of its login
			a.stream = a.store.NewReader(a.Session())
		}
		a.deliver(a.conn.Wall(), <-a.conn.Events)
	}
	if a.conn.Stalled() > busyAfter {
		if now := a.conn.Wall(); now-a.busyAt > busyEvery || now < a.busyAt {
			a.busyAt = now
			a.Say(busyText)
		}
	}
	next := a.Next()
	if next == 0 {
		return false
	}
	n, first := a.stream.Read(next, a.reports[:])
	if first > next {
		if !a.conn.MayWait() {
			return true
		}
		n, _ = a.stream.ReadAvailable(next, a.reports[:])
	}
	if n == 0 {
		return false
	}
	if a.NeedsDisk(a.reports[:n]) && !a.conn.MayWait() {
		return true
	}
	now := a.conn.Wall()
	for i := range n {
		a.deliver(now, &a.reports[i]) // if the next one is no longer kept, this closes the session
	}
	return n == len(a.reports) || first > next
}

// deliver gives the acceptor an event, and then the input that has waited for the event.
func (a *Adapter) deliver(now int64, e *book.Event) {
	pending := a.Pending()
	a.Deliver(now, e)
	if pending && !a.Pending() {
		a.Acceptor.Receive(now, nil)
	}
}

// Behind tells whether the client's next reports may not be kept.
func (a *Adapter) Behind() bool { return a.Next() != 0 && a.store.Behind(a.Session(), a.Next()) }

// SilenceLimit returns for how long the client may send nothing, in ns.
func (a *Adapter) SilenceLimit() int64 {
	if !a.Active() {
		return 0
	}
	return int64(soupbin.DeadAfter)
}

// Tick runs the timers.
func (a *Adapter) Tick() {
	if a.CatchesUp() && !a.conn.MayWait() { // the login may read the archive
		return
	}
	now := a.conn.Wall()
	a.Acceptor.Tick(now)
	switch {
	case !a.Ended() || a.released || len(a.Bytes()) > 0:
	case a.endedAt == 0:
		a.endedAt, a.released = now, !a.conn.CloseOutput()
	default:
		a.released = now-a.endedAt >= lingerFor
	}
}

// ClockStepped moves the timers along with the time of day.
func (a *Adapter) ClockStepped(by int64) {
	a.Acceptor.ClockStepped(by)
	if a.endedAt != 0 {
		a.endedAt += by
	}
}

// Closed is the acceptor's, but behind the end of session it waits for the client to close.
func (a *Adapter) Closed() (bool, string) {
	closed, reason := a.Acceptor.Closed()
	return closed && (!a.Ended() || a.released), reason
}

// Hangup closes the session.
func (a *Adapter) Hangup(why error) {
	a.released = true
	if why == io.EOF && !a.conn.OutputLost() { // with unread data the client's system would have reset it
		a.HangupInOrder("connection closed by the client")
	} else {
		a.Acceptor.Hangup(why.Error())
	}
}

// Claim binds the session to the connection. The one before ends without a command: the login
// notifies the state machine. Only its receipt for an ended session has to precede the login.
//
// A client that has left does not replace one that is still there. A replica that was frozen finds
// all of a client's attempts at once, and checks them in any order.
func (a *Adapter) Claim(session uint16) {
	if holder := a.conn.Holder(session); holder != nil && a.conn.HungUp() && !holder.HungUp() {
		a.conn.Abandon()
		return
	}
	old := a.conn.TakeOver(session)
	if old == nil {
		return
	}
	old.Visit(func(of eventloop.Adapter) {
		if before, is := of.(*Adapter); is && before.Ended() {
			old.ReadToEnd()
		}
	})
	old.Abandon()
}

// Stream tells which of a session's messages are kept. Once the login is checked the acceptor needs
// only next, for which the archive is not asked: the event loop may be the caller then.
func (a *Adapter) Stream(session uint16) (first, next uint64) {
	if a.Pending() {
		return a.store.Kept(session)
	}
	return a.store.Available(session)
}
