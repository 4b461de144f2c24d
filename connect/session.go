package connect

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"

	"exchange/fix"
	"exchange/ouch"
)

// Credentials identify a session. Sender is the client's CompID (49), and Target is the exchange's
// CompID (56). An OUCH account has neither.
type Credentials struct{ Sender, Target, Username, Password string }

// Options has the settings of a session. Each callback may be nil. The callbacks run one at a time,
// and must not call the session's methods. While a callback runs, the session sends no heartbeats.
type Options struct {
	Credentials
	// Addresses lists the replicas' ports as HOST:PORT, in the order of the replicas' ids. A path
	// selects a connection through shared memory (see package ring).
	Addresses []string
	// TLS is the configuration for ports with TLS. If it is nil, the session uses plain TCP.
	TLS *tls.Config
	// Clock supplies the time for messages and timers. The default is time.Now.
	Clock func() time.Time
	// OnRefused is called for each connection that could not be made, or ended before the session
	// was logged on.
	OnRefused func(address string, err error)
	// OnUp is called after each accepted logon, and OnDown when that connection has ended.
	OnUp   func(address string)
	OnDown func(reason string)
	// Silence is how long the exchange may send nothing before the client connects again. The
	// default is under 2 s. The protocol's own limit applies if that is shorter.
	Silence time.Duration

	// Version (FIX) is the session's FIX version. The default is fix.FIX44.
	Version *fix.Version
	// HeartBtInt (FIX) is in seconds, and defaults to 30.
	HeartBtInt uint16
	// AdoptNumbers (FIX) lets a client that has not stored its sequence numbers take those of the
	// exchange (see fix.InitiatorConfig). The function FIX always sets it.
	AdoptNumbers bool
	// SentMessages (FIX) is how many of the newest requests are kept for a failover. Do not leave
	// more requests than that unanswered. The default is 16,384.
	SentMessages int
	// OnReceived (FIX) gets each message in order, before the session confirms it to the exchange.
	// Skip a message whose field Duplicate is set. The message is valid only during the call, which
	// may send through the initiator.
	OnReceived func(i *fix.Initiator, r *fix.Received, now int64)

	// Number (OUCH) is the sequence number of the first report that the client wants. With 0, it
	// gets only new reports (see ouch.InitiatorConfig).
	Number uint64
	// OnReport (OUCH) gets each report, once and in order. The report is valid only during the
	// call, which may send through the initiator.
	OnReport func(i *ouch.Initiator, number uint64, r *ouch.Report, now int64)
	// OnText (OUCH) gets the text of each debug packet.
	OnText func(text string)
	// OnSessionEnd (OUCH) gets the unanswered requests of a session that a new day has ended.
	OnSessionEnd func(unanswered []ouch.Request)
}

const (
	dialTimeout = time.Second
	// logonTimeout is short: a replica that was stopped takes connections, and says nothing.
	logonTimeout = 3 * time.Second
	// firstPause and lastPause bound the wait after all addresses were tried in vain. In between
	// it is one part in pauseShare of the outage so far, which it prolongs by no more.
	pauseShare = 8
	firstPause = time.Millisecond
	lastPause  = 50 * time.Millisecond
	// refusedPause is the longest wait of a client that has always been turned away.
	refusedPause = 5 * time.Second
	tickEvery    = 200 * time.Millisecond
	writeTimeout = 5 * time.Second
	readBuffer   = 32 << 10
)

// Session keeps one FIX session or OUCH account going over one connection after the other. I is the
// protocol's initiator. Its methods may be called by any goroutine.
type Session[I any] struct {
	o Options
	// The function stop ends the goroutine that FIX or OUCH has started, and waits for it. It is
	// nil if the caller calls Run.
	stop func()

	mu sync.Mutex
	// Initiator may be used within Do, Locked and the callbacks.
	Initiator I
	protocol  protocol // drives the initiator
	socket    net.Conn // nil: not connected
	up        bool
	buf       [readBuffer]byte // of Run
}

// Locked calls f, and then writes what the initiator wants sent. No callback of the options runs at
// the same time, except OnRefused.
func (s *Session[I]) Locked(f func(now int64)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.o.Clock != nil {
		f(s.o.Clock().UnixNano())
	} else {
		f(time.Now().UnixNano())
	}
	s.flush()
}

// Do calls f with the initiator and the time in ns since the Unix epoch, and then writes the
// requests that f has made. During a failover, the initiator keeps them for the next connection.
func (s *Session[I]) Do(f func(i I, now int64)) { s.Locked(func(now int64) { f(s.Initiator, now) }) }

// Up reports whether the session is logged on.
func (s *Session[I]) Up() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.up
}

// Run keeps the session going until the context ends, and then logs out. Call it only for a session
// from NewFIX or NewOUCH. It panics if the options have no address.
func (s *Session[I]) Run(ctx context.Context) {
	if len(s.o.Addresses) == 0 {
		panic(errNoAddress)
	}
	keepConnected(ctx, s.o.Addresses, s.o.TLS, s.o.OnRefused, s.converse)
}

// converse holds the session over one connection; it tells whether it was ever logged on, and
// whether the socket ended before the session did.
func (s *Session[I]) converse(ctx context.Context, socket net.Conn, address string) (wasUp, broke bool) {
	defer socket.Close()
	s.Locked(func(now int64) {
		s.socket = socket
		s.protocol.connect(now)
	})
	ended := make(chan struct{})
	defer close(ended)
	go s.keepTime(ctx, socket, ended)
	for open := true; open; {
		n, err := socket.Read(s.buf[:])
		s.Locked(func(now int64) {
			open = s.receive(now, s.buf[:n], err, address)
			wasUp, broke = wasUp || s.up, err != nil
			s.up = s.up && open
		})
	}
	return wasUp, broke
}

// receive takes the result of one read, and tells whether the connection goes on. Under mu.
func (s *Session[I]) receive(now int64, b []byte, readErr error, address string) (open bool) {
	reason, err := s.protocol.receive(now, b, readErr)
	if err == nil {
		if !s.up && s.protocol.loggedOn() {
			s.up = true
			if s.o.OnUp != nil {
				s.o.OnUp(address)
			}
		}
		return true
	}
	s.flush() // the answer to a Logout
	s.socket = nil
	switch {
	case s.up && s.o.OnDown != nil:
		s.o.OnDown(reason)
	case !s.up && s.o.OnRefused != nil:
		s.o.OnRefused(address, err)
	}
	return false
}

// flush writes what the initiator wants sent. Under mu.
func (s *Session[I]) flush() {
	b := s.protocol.Bytes()
	if len(b) == 0 || s.socket == nil {
		return
	}
	_ = s.socket.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := s.socket.Write(b); err != nil {
		s.socket.Close() // the reader ends it
	}
	s.protocol.Sent(len(b))
}

// keepTime lets time pass for the initiator, and logs out when the context ends.
func (s *Session[I]) keepTime(ctx context.Context, socket net.Conn, ended chan struct{}) {
	tick := time.NewTicker(tickEvery)
	defer tick.Stop()
	for done, open := ctx.Done(), true; open; {
		step := s.protocol.tick
		select {
		case <-ended:
			return
		case <-done:
			done, step = nil, s.protocol.logout
		case <-tick.C:
		}
		s.Locked(func(now int64) { open = s.socket == socket && step(now) })
	}
	socket.Close()
}
