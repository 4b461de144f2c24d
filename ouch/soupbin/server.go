package soupbin

import (
	"errors"
	"fmt"
	"time"
)

// The timers of a connection. Only the server uses LoginLimit.
const (
	// After the login, either end sends a heartbeat if it has sent nothing for HeartbeatInterval.
	HeartbeatInterval = time.Second
	DeadAfter         = 15 * time.Second // a logged-in connection is dead if nothing arrives for this long
	LoginLimit        = 30 * time.Second // a client must log in within this time after it connects
)

// ServerMaxPayload is the longest payload that a server accepts from a client. Orders and logins
// are much shorter.
const ServerMaxPayload = 4096

var (
	// ErrDead means that nothing was received for the time DeadAfter, or for the limit in
	// Client.Silence or Server.Silence.
	ErrDead = errors.New("nothing was received for too long; the connection is dead")
	// ErrNoLogin means that the client did not send a login within LoginLimit.
	ErrNoLogin = errors.New("no login within 30 seconds")
)

// ServerEventKind says what a packet from the client means for the server.
type ServerEventKind uint8

const (
	// NothingFromClient means that there is nothing to handle. The packet is incomplete, is a
	// heartbeat or a debug packet, or came after Reject or EndOfSession.
	NothingFromClient ServerEventKind = iota
	// LoginRequested means that the client sent a login, which is in ServerEvent.Login. The caller
	// must answer with Accept or Reject.
	LoginRequested
	// UnsequencedData means that the client sent a message. The event's Message points into the
	// buffer that was passed to Receive.
	UnsequencedData
	// LogoutRequested means that the client asks the server to close the connection.
	LogoutRequested
)

// ServerEvent is the result of Server.Receive for one packet from the client.
type ServerEvent struct {
	Kind    ServerEventKind
	Login   Login
	Message []byte
}

type serverState uint8

const (
	awaitingLogin serverState = iota
	loginPending
	loggedIn
	ended
)

// Server is the server's end of one connection. It is not safe for concurrent use.
type Server struct {
	// Silence is how long a client that has logged in may send nothing, in nanoseconds. MakeServer
	// sets it to DeadAfter.
	Silence int64

	state        serverState
	connected    int64
	lastReceived int64
	lastSent     int64
	next         uint64
}

// MakeServer returns the Server for a connection that was accepted at the time now.
func MakeServer(now int64) Server {
	return Server{Silence: int64(DeadAfter), connected: now, lastReceived: now, lastSent: now}
}

// LoggedIn reports whether the login was accepted and the session has not ended, so that messages
// may be sent.
func (s *Server) LoggedIn() bool { return s.state == loggedIn }

// NextNumber returns the sequence number of the next message to send. It returns 0 until the login
// is accepted.
func (s *Server) NextNumber() uint64 { return s.next }

// Receive decodes the first packet of in, and returns its event. n is the packet's length, or 0 if
// the packet is incomplete. After an error, the caller must close the connection.
func (s *Server) Receive(in []byte, now int64) (e ServerEvent, n int, err error) {
	if len(in) > 0 {
		s.lastReceived = now
	}
	p, n, err := Next(in, ServerMaxPayload)
	if n == 0 || err != nil {
		return e, 0, err
	}
	if s.state == ended {
		return e, n, nil
	}
	switch p.Type {
	case ClientHeartbeat, Debug:
		return e, n, nil
	case LogoutRequest:
		e.Kind = LogoutRequested
		return e, n, nil
	case LoginRequest:
		if s.state != awaitingLogin {
			return e, n, fmt.Errorf("%w: a second login on one connection", ErrPacket)
		}
		e.Login, err = ParseLogin(p.Payload)
		if err != nil {
			return e, n, err
		}
		e.Kind, s.state = LoginRequested, loginPending
		return e, n, nil
	case Unsequenced:
		if s.state != loggedIn {
			return e, n, fmt.Errorf("%w: data before the login was accepted", ErrPacket)
		}
		e.Kind, e.Message = UnsequencedData, p.Payload
		return e, n, nil
	}
	return e, n, fmt.Errorf("%w: type %q does not come from a client", ErrPacket, byte(p.Type))
}

// Accept appends Login Accepted to dst. next is the sequence number of the first message that will
// follow. Accept panics if next is 0, or if no login is waiting for an answer.
func (s *Server) Accept(dst []byte, session Session, next uint64, now int64) []byte {
	if s.state != loginPending || next == 0 {
		panic(fmt.Sprintf("soupbin: Accept in state %d with next number %d", s.state, next))
	}
	s.state, s.next, s.lastSent = loggedIn, next, now
	return appendAccepted(dst, session, next)
}

// Reject appends Login Rejected to dst. The caller must close the connection after sending it.
// Reject panics if no login is waiting for an answer.
func (s *Server) Reject(dst []byte, reason Reason, now int64) []byte {
	if s.state != loginPending {
		panic(fmt.Sprintf("soupbin: Reject in state %d", s.state))
	}
	s.state, s.lastSent = ended, now
	return append(appendHeader(dst, LoginRejected, rejectedPayload), byte(reason))
}

// AppendSequenced appends the stream's next message to dst. It panics unless LoggedIn is true.
func (s *Server) AppendSequenced(dst, message []byte, now int64) []byte {
	if s.state != loggedIn {
		panic(fmt.Sprintf("soupbin: sequenced data in state %d", s.state))
	}
	s.next++
	s.lastSent = now
	return AppendPacket(dst, Sequenced, message)
}

// EndOfSession appends the End of Session packet to dst, which says that the session has no more
// messages. The caller must close the connection after sending it.
func (s *Server) EndOfSession(dst []byte, now int64) []byte {
	s.state, s.lastSent = ended, now
	return appendHeader(dst, EndOfSession, 0)
}

// ClockStepped adjusts the timers after the caller's clock was set. The argument is the change in
// nanoseconds, and is negative if the clock was set back. Each timer keeps its remaining time.
func (s *Server) ClockStepped(by int64) {
	s.connected += by
	s.lastReceived += by
	s.lastSent += by
}

// Tick appends a heartbeat to dst if one is due. It returns ErrDead or ErrNoLogin after a timeout.
// The caller must then close the connection.
func (s *Server) Tick(dst []byte, now int64) ([]byte, error) {
	// If the clock was set back, the next heartbeat must not be delayed.
	s.lastSent = min(s.lastSent, now)
	switch {
	case s.state == awaitingLogin && now-s.connected >= int64(LoginLimit):
		return dst, ErrNoLogin
	case s.state == loggedIn && now-s.lastReceived >= s.Silence:
		return dst, ErrDead
	case s.state == loggedIn && now-s.lastSent >= int64(HeartbeatInterval):
		s.lastSent = now
		return appendHeader(dst, ServerHeartbeat, 0), nil
	}
	return dst, nil
}
