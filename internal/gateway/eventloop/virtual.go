package eventloop

import (
	"io"
	"math"
	"net"
	"time"
)

// Virtual is a connection that a simulation drives in place of an event loop. Input is passed to
// Receive, and output is written to the socket that was given to Group.Connect.
type Virtual struct {
	c *Conn
	// The field ended is true once the session is closed. Further input is then discarded.
	ended bool
}

// VirtualSocket is a connection without a file descriptor. It answers the questions that an event
// loop otherwise puts to the kernel.
type VirtualSocket interface {
	net.Conn
	// HungUp reports whether the client has closed its side of the connection.
	HungUp() bool
	// InputAge returns the time since the client's last input arrived.
	InputAge() time.Duration
}

// Virtual returns the handle with which a simulation drives the connection. Call it instead of
// Start, and only if Group.Open has not been called. The socket is the one that Group.Connect got.
func (c *Conn) Virtual(socket VirtualSocket) *Virtual {
	c.mayWait, c.socket.stream, c.socket.virtual = true, &c.socket, socket
	return &Virtual{c: c}
}

// Room returns how many bytes Receive can take now.
func (v *Virtual) Room() int {
	if v.ended {
		return math.MaxInt
	}
	return v.c.adapter.Room()
}

// Receive passes input from the client to the adapter. The length of b must not exceed Room.
func (v *Virtual) Receive(b []byte) {
	if !v.ended {
		v.c.adapter.Receive(b)
		v.received()
	}
}

// Hangup notifies the adapter that the connection was lost.
func (v *Virtual) Hangup() {
	if !v.ended {
		v.c.adapter.Hangup(io.ErrUnexpectedEOF)
		v.received()
	}
}

// received submits the commands that new input has produced. If the connection now has output to
// send or must close, received makes Wants return true.
func (v *Virtual) received() {
	v.c.submit()
	v.ended = v.c.closed()
	if v.ended || len(v.c.adapter.Bytes()) > 0 || v.c.adapter.WantsResend() {
		v.c.wake()
	}
}

// Wants reports whether the simulation should call Look now, because the connection has work other
// than its timers.
func (v *Virtual) Wants() bool { return v.c.queued.Load() || len(v.c.commands) > 0 }

// Look runs the connection's timers and sends all its output. It reports whether the connection has
// ended.
func (v *Virtual) Look() (over bool) {
	v.c.queued.Store(false)
	v.c.tickDue, v.c.postponed = true, false
	v.c.followClock()
	for v.c.step(v.c.group.cfg.Monotonic()) {
	}
	return v.c.over
}
