package client

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"time"

	"exchange/fix"
	"exchange/ouch"
)

// Credentials name a session as its client does. An OUCH account has no Sender and Target.
type Credentials struct{ Sender, Target, Username, Password string }

// Options of a session. Each callback may be nil, and must not call the session's methods.
type Options struct {
	Credentials
	// Addresses of all replicas' ports; the client goes from one to the next until one answers its
	// logon.
	Addresses []string
	// TLS is the configuration for ports with TLS; nil: plain TCP.
	TLS *tls.Config
	// Clock is the time of day that the session's messages bear; nil: the host's.
	Clock func() time.Time
	// OnRefused is called for each connection that could not be made, or ended before the session
	// was logged on.
	OnRefused func(address string, err error)
	// OnUp and OnDown are called when the session is logged on, and when that connection is gone.
	OnUp   func(address string)
	OnDown func(reason string)
	// Silence is how long the exchange may send nothing before the client connects again; 0: the
	// initiator's default. The protocol's own limit applies if that is shorter.
	Silence time.Duration

	// HeartBtInt (FIX) in seconds; 0: 30.
	HeartBtInt uint16
	// AdoptNumbers (FIX) lets a client that has not stored its sequence numbers take the venue's.
	AdoptNumbers bool
	// SentMessages (FIX) bounds what is kept for sending again; 0: fix's default.
	SentMessages int
	// OnReceived (FIX) gets each message, in order, before anything it makes the initiator send
	// goes out. It may send through the initiator.
	OnReceived func(i *fix.Initiator, r *fix.Received, now int64)

	// Number (OUCH) is the first message wanted of the stream; see ouch.InitiatorConfig.
	Number uint64
	// OnReport (OUCH) gets each message, in order. It may send through the initiator.
	OnReport func(i *ouch.Initiator, number uint64, r *ouch.Report, now int64)
	// OnText (OUCH) gets the exchange's texts for people.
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

// Do is Locked for an f that takes the initiator.
func (s *Session[I]) Do(f func(i I, now int64)) { s.Locked(func(now int64) { f(s.Initiator, now) }) }

// Up tells whether the session is logged on.
func (s *Session[I]) Up() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.up
}

// Run keeps the session going until the context ends, and then logs out.
func (s *Session[I]) Run(ctx context.Context) {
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
