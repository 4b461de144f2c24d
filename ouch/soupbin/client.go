package soupbin

import "fmt"

// ClientEventKind says what a packet from the server means for the client.
type ClientEventKind uint8

const (
	// NothingFromServer means that there is nothing to handle. The packet is incomplete, or it is a
	// heartbeat, a debug packet or a message that was already delivered.
	NothingFromServer ClientEventKind = iota
	// LoginWasAccepted means that the server accepted the login. The event has the Session, and in
	// Number the sequence number of the first message that the server will send.
	LoginWasAccepted
	// LoginWasRejected means that the server rejected the login, and will close the connection. The
	// event has the Reason.
	LoginWasRejected
	// SequencedData is the next message of the stream. The event has its sequence number in Number.
	// Message points into the buffer that was passed to Receive. Each message is delivered once, in
	// order and without gaps.
	SequencedData
	// UnnumberedData is an unsequenced Message from the server, which is not part of the stream.
	UnnumberedData
	// SessionEnded means that the session will have no more messages.
	SessionEnded
)

// ClientEvent is the result of Client.Receive for one packet from the server.
type ClientEvent struct {
	Kind    ClientEventKind
	Reason  Reason
	Session Session
	Number  uint64
	Message []byte
}

// GapError means that the server accepted the login at a higher sequence number (Offers) than the
// client requested (Wanted). The server no longer keeps the messages in between.
type GapError struct {
	Session        Session
	Wanted, Offers uint64
}

func (e *GapError) Error() string {
	return fmt.Sprintf("session %s: message %d was requested, but the server no longer keeps messages before %d; "+
		"use another replica, or begin with a snapshot", e.Session, e.Wanted, e.Offers)
}

// Client is the client's end of one session. It lasts across any number of connections, one at a
// time. It remembers which messages it has delivered, so that the next login continues after them.
// The zero value asks for the server's current session from its first message. A Client is not safe
// for concurrent use.
type Client struct {
	// Silence is how long the server may send nothing before the connection counts as dead, in
	// nanoseconds. If it is 0, only DeadAfter applies. A working server sends a packet at least
	// every HeartbeatInterval.
	//
	// The measurement of the silence restarts if two calls of Tick are more than Silence/4 apart.
	// In that case the client itself was paused, and may not have read the server's packets yet.
	Silence int64
	// TimeoutMillis goes into each login. See Login.
	TimeoutMillis uint64

	session      Session
	want         uint64 // sequence number of the next message to deliver; 0 if not fixed yet
	next         uint64 // sequence number of the next message on this connection
	connected    bool   // the client has sent a login
	accepted     bool
	ended        bool
	fromNow      bool
	lastReceived int64
	lastSent     int64
	lastTick     int64
	watching     int64 // time since which Tick has been called at least every Silence/4
}

// MakeClient returns a client that asks for the given session, starting at the given sequence
// number. A blank session means the server's current session. The sequence number 1 means all
// messages, and 0 means new messages only.
func MakeClient(session Session, number uint64) Client {
	return Client{session: session, want: number, fromNow: number == 0}
}

// Session returns the session id. If the client asked for the current session, the id is blank
// until the first login is accepted.
func (c *Client) Session() Session { return c.session }

// NextNumber returns the sequence number of the next message to deliver. It returns 0 if the client
// asked for new messages only and no login has been accepted yet.
func (c *Client) NextNumber() uint64 {
	if c.want == 0 && !c.fromNow {
		return 1
	}
	return c.want
}

// LoggedIn reports whether the server has accepted the login and has not ended the session.
func (c *Client) LoggedIn() bool { return c.accepted && !c.ended }

// Login starts a new connection, and appends the Login Request to dst. It resets the state of the
// previous connection, but keeps the position in the stream.
func (c *Client) Login(dst []byte, username, password string, now int64) []byte {
	c.connected, c.accepted, c.ended = true, false, false
	c.lastReceived, c.lastSent = now, now
	l := Login{Session: c.session, Number: c.NextNumber(), TimeoutMillis: c.TimeoutMillis}
	appendLeft(l.Username[:0], username, usernameLen)
	appendLeft(l.Password[:0], password, passwordLen)
	return l.AppendTo(dst)
}

// Receive decodes the first packet of in, and returns its event. n is the packet's length, or 0 if
// the packet is incomplete. After an error, the caller must close the connection. After a GapError,
// another login at the same server will fail in the same way.
func (c *Client) Receive(in []byte, now int64) (e ClientEvent, n int, err error) {
	if len(in) > 0 {
		c.lastReceived = now
	}
	p, n, err := Next(in, MaxPayload)
	if n == 0 || err != nil {
		return e, 0, err
	}
	switch p.Type {
	case ServerHeartbeat, Debug:
		return e, n, nil
	case LoginAccepted:
		e, err = c.acceptedBy(p.Payload)
		return e, n, err
	case LoginRejected:
		if len(p.Payload) != rejectedPayload {
			return e, n, fmt.Errorf("%w: login rejected with %d bytes instead of 1", ErrPacket, len(p.Payload))
		}
		c.ended = true
		return ClientEvent{Kind: LoginWasRejected, Reason: Reason(p.Payload[0])}, n, nil
	case Sequenced:
		if !c.accepted || c.ended {
			return e, n, fmt.Errorf("%w: sequenced data outside a login", ErrPacket)
		}
		number := c.next
		c.next++
		if number < c.want {
			return e, n, nil
		}
		c.want = number + 1
		return ClientEvent{Kind: SequencedData, Session: c.session, Number: number, Message: p.Payload}, n, nil
	case Unsequenced:
		return ClientEvent{Kind: UnnumberedData, Message: p.Payload}, n, nil
	case EndOfSession:
		c.ended = true
		return ClientEvent{Kind: SessionEnded, Session: c.session, Number: c.want}, n, nil
	}
	return e, n, fmt.Errorf("%w: type %q does not come from a server", ErrPacket, byte(p.Type))
}

// acceptedBy handles the payload of Login Accepted. The server may start at a lower sequence number
// than requested, and Receive then skips the messages that it has already delivered. A higher
// sequence number is a GapError.
func (c *Client) acceptedBy(payload []byte) (e ClientEvent, err error) {
	if !c.connected || c.accepted {
		return e, fmt.Errorf("%w: login accepted without a login", ErrPacket)
	}
	session, next, err := parseAccepted(payload)
	if err != nil {
		return e, err
	}
	switch {
	case !c.session.Blank() && session != c.session:
		return e, fmt.Errorf("%w: session %s was requested, the server answered for %s", ErrPacket, c.session, session)
	case c.want == 0 && c.fromNow:
		c.want = next
	case c.want == 0:
		c.want = 1
	}
	if next > c.want {
		return e, &GapError{Session: session, Wanted: c.want, Offers: next}
	}
	c.session, c.next, c.accepted = session, next, true
	return ClientEvent{Kind: LoginWasAccepted, Session: session, Number: next}, nil
}

// AppendUnsequenced appends a message for the server to dst. The message may be lost if the
// connection fails, so the protocol on top must make it safe to send the message again.
func (c *Client) AppendUnsequenced(dst, message []byte, now int64) []byte {
	c.lastSent = now
	return AppendPacket(dst, Unsequenced, message)
}

// Logout appends a Logout Request to dst, which asks the server to close the connection.
func (c *Client) Logout(dst []byte, now int64) []byte {
	c.lastSent = now
	return appendHeader(dst, LogoutRequest, 0)
}

// Tick appends a heartbeat to dst if one is due. It returns ErrDead if the server has been silent
// for too long. The caller must then close the connection.
func (c *Client) Tick(dst []byte, now int64) ([]byte, error) {
	if now-c.lastTick > c.Silence/4 {
		c.watching = now
	}
	c.lastTick = now
	if c.connected && (now-c.lastReceived >= int64(DeadAfter) || c.Silence != 0 &&
		now-max(c.lastReceived, c.watching) >= c.Silence) {
		return dst, ErrDead
	}
	return c.Heartbeat(dst, now), nil
}

// Heartbeat appends a heartbeat to dst if one is due.
func (c *Client) Heartbeat(dst []byte, now int64) []byte {
	if !c.LoggedIn() || now-c.lastSent < int64(HeartbeatInterval) {
		return dst
	}
	c.lastSent = now
	return appendHeader(dst, ClientHeartbeat, 0)
}
