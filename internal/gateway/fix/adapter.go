// Package fix is the FIX adapter of the event loop: it connects a fix.Acceptor with a connection
// and with the report store. Who may log on is decided by the directory that it is given.
package fix

import (
	"io"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/planted"
	"exchange/internal/store/reports"

	"github.com/rs/zerolog"
)

// Claims are the methods of a fix.Contest that the adapter has for its directory.
type Claims interface {
	Claim(session uint16) bool
	Rival(session uint16, now, since int64) fix.Rival
}

// Adapter is an eventloop.Adapter.
type Adapter struct {
	*fix.Acceptor
	conn  *eventloop.Conn
	store *reports.Store
	log   *zerolog.Logger

	// NeedsDisk reports whether the optional fields of any of the reports must be read from the
	// disk. It must be set before the first step of the connection.
	NeedsDisk func(reports []book.Event) bool
	// Farewell, unless nil, returns what to send if the leader has dropped the client's Logon as
	// outdated. The acceptor itself closes the connection without a message.
	Farewell func() []byte
	farewell []byte

	session    uint16 // whose reports are followed; 0: none yet
	cursor     uint64 // last report given to the acceptor
	generation uint64 // of the session's sequence numbers
	// resendFrom to resendTo is what is left of the range that is being sent again.
	resendFrom, resendTo uint64
	// subscriber: the client has asked for market data, so the timers may look at the market.
	subscriber bool
	tickedAt   int64
	reports    [eventloop.ReportsAtOnce]book.Event
}

// New makes the adapter of a connection, and starts the time limit for its Logon. directory makes
// the acceptor's directory, whose Session and Authenticate may wait, as may cfg.Market.
func New(conn *eventloop.Conn, store *reports.Store, log *zerolog.Logger, cfg fix.AcceptorConfig,
	directory func(Claims) fix.Contest) *Adapter {
	a := &Adapter{conn: conn, store: store, log: log}
	a.Acceptor = fix.NewAcceptor(cfg, directory(a))
	a.Tick()
	return a
}

// Receive takes input. Before the session is claimed that may check a password.
func (a *Adapter) Receive(b []byte) int {
	if claimed, _ := a.Session(); claimed == 0 && !a.conn.MayWait() {
		return 0
	}
	return a.Acceptor.Receive(a.conn.Wall(), b)
}

// Follow sends a piece of a range that is asked for, or else new reports. Events without a sequence
// number come after the reports that were stored before them.
func (a *Adapter) Follow() (more bool) {
	if a.WantsResend() {
		if a.conn.MayWait() { // the range may be in the archive
			a.resend()
		}
		return true
	}
	events := len(a.conn.Events)
	if a.session != 0 && a.followReports() {
		return true
	}
	for range events {
		event := <-a.conn.Events
		a.Deliver(a.conn.Wall(), event)
		if event.Kind == book.CommandDropped && event.Reason == book.LogonOutdated {
			a.prepareFarewell()
		}
	}
	return a.Captures() && a.followTrades()
}

// prepareFarewell does nothing if the dropped Logon was another connection's.
func (a *Adapter) prepareFarewell() {
	closed, reason := a.Closed()
	if a.Farewell != nil && closed && reason == book.LogonOutdated.String() && len(a.Bytes()) == 0 {
		a.farewell = a.Farewell()
	}
}

// Bytes returns what is to be sent.
func (a *Adapter) Bytes() []byte {
	if len(a.farewell) > 0 {
		return a.farewell
	}
	return a.Acceptor.Bytes()
}

// Sent forgets the first n of Bytes.
func (a *Adapter) Sent(n int) {
	if len(a.farewell) > 0 {
		a.farewell = a.farewell[n:]
		return
	}
	a.Acceptor.Sent(n)
}

// tickWithin bounds the time between two Ticks while the log of trades is read, ns. The event loop
// gives none as long as there is more to read.
const tickWithin = int64(100 * time.Millisecond)

// followTrades reads a piece of the log of trades, and tells whether there may be more.
func (a *Adapter) followTrades() (more bool) {
	more = a.CaptureTrades(func(day, from uint64) ([]book.Event, bool) {
		n, kept := a.store.ReadTrades(day, from, a.reports[:], a.conn.MayWait)
		return a.reports[:n], kept
	})
	if since := a.conn.Wall() - a.tickedAt; more && (since > tickWithin || since < 0) {
		a.Tick()
	}
	return more
}

// followReports gives the acceptor reports that it has not had, and tells whether there were any.
func (a *Adapter) followReports() bool {
	if planted.Bug("reports before a reset are dropped") {
		if _, now := a.store.Last(a.session); now != a.generation {
			a.cursor, a.generation = 0, now
		}
	}
	n, first, generation := a.store.Follow(a.session, a.generation, a.cursor+1, a.reports[:])
	if n == 0 {
		return false
	}
	if a.NeedsDisk(a.reports[:n]) && !a.conn.MayWait() {
		return true
	}
	if generation != a.generation {
		a.cursor, a.generation = 0, generation // the sequence numbers were reset: they start at 1 again
	}
	now := a.conn.Wall()
	if first != a.cursor+1 {
		// What the client has not read is no longer in memory. It asks again when it comes back.
		a.log.Warn().Uint16("session", a.session).Uint64("next", a.cursor+1).Uint64("kept", first).
			Msg("FIX client too slow: cut")
		a.Acceptor.Hangup(now)
		a.cursor = first - 1
	}
	for i := 0; i < n && !a.WantsResend(); i++ { // live reports wait for the end of a resend
		if a.ReadsMarket(&a.reports[i]) {
			a.subscriber = true
			if !a.conn.MayWait() {
				break
			}
		}
		a.Deliver(now, &a.reports[i])
		a.cursor++
	}
	return true
}

// resend gives the acceptor the next reports of the range that it asks for, or ends the range.
func (a *Adapter) resend() {
	if from, to, begins := a.ResendRequest(); begins {
		a.resendFrom, a.resendTo = from, to
	}
	n, first := a.store.ReadAvailable(a.session, a.resendFrom, a.reports[:])
	now := a.conn.Wall()
	for i := range n {
		a.Resend(now, &a.reports[i]) // it passes over those beyond the range
	}
	a.resendFrom = first + uint64(n)
	if n == 0 || a.resendFrom > a.resendTo {
		a.ResendDone(now)
	}
}

// Behind tells whether the client's next reports may not be kept.
func (a *Adapter) Behind() bool { return a.session != 0 && a.store.Behind(a.session, a.cursor+1) }

// Tick runs the timers, unless input is held up, which is not the client's silence. They may look
// at the market, or challenge another connection.
func (a *Adapter) Tick() {
	if a.conn.HeldUp() || (a.subscriber || a.Contests()) && !a.conn.MayWait() {
		return
	}
	a.tickedAt = a.conn.Wall()
	a.Acceptor.Tick(a.tickedAt)
}

// Hangup closes the session.
func (a *Adapter) Hangup(why error) {
	if why == io.EOF {
		a.EndOfInput(a.conn.Wall())
	} else {
		a.Acceptor.Hangup(a.conn.Wall())
	}
}

// Claim binds the session to the connection; false: it has another.
func (a *Adapter) Claim(session uint16) bool {
	if planted.Bug("two logins have one session") {
		a.conn.TakeOver(session)
	} else if !a.conn.Claim(session) {
		return false
	}
	a.attach(session)
	return true
}

// Rival asks the session's connection for a sign of life, and cuts it if none comes. If it lives,
// this connection follows the session's reports too, up to the one that refuses it.
func (a *Adapter) Rival(session uint16, now, since int64) (rival fix.Rival) {
	holder := a.conn.Holder(session)
	if holder == nil {
		return rival
	}
	// now may be from before a long check of the password, which must not use up the other
	// connection's time to answer.
	now = max(now, a.conn.Wall())
	holder.Visit(func(other eventloop.Adapter) {
		ahead := holder.AheadOf(a.conn)
		rival = other.(*Adapter).Challenge(now+ahead, since+ahead)
		rival.AskedAt = now
		if closed, _ := other.Closed(); closed {
			holder.Cut() // it may be waiting for its client to read
		}
	})
	if rival.Epoch != 0 {
		a.attach(session)
	}
	return rival
}

// attach follows the session's reports from here on: the answer to the Logon comes after those that
// exist.
func (a *Adapter) attach(session uint16) {
	a.session = session
	a.cursor, a.generation = a.store.Last(session)
}
