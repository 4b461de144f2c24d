package eventloop

import (
	"io"
	"math"
)

// Virtual is a connection that no event loop serves: a simulation calls its methods. Output goes to
// the socket given to Connect, whose Read is not called.
type Virtual struct {
	c     *Conn
	ended bool // the input has ended
}

// Virtual is called instead of Start, in a group that was not opened.
func (c *Conn) Virtual() *Virtual {
	c.mayWait, c.socket.stream = true, &c.socket
	return &Virtual{c: c}
}

// Room is how many bytes Receive takes now.
func (v *Virtual) Room() int {
	if v.ended {
		return math.MaxInt
	}
	return v.c.adapter.Room()
}

// Receive takes bytes from the client, at most Room of them.
func (v *Virtual) Receive(b []byte) {
	if !v.ended {
		v.c.adapter.Receive(b)
		v.received()
	}
}

// Hangup says that the connection is cut.
func (v *Virtual) Hangup() {
	if !v.ended {
		v.c.adapter.Hangup(io.ErrUnexpectedEOF)
		v.received()
	}
}

// resender is an Adapter whose input can ask for earlier output.
type resender interface{ WantsResend() bool }

// received asks for a Look if the input has brought work for it.
func (v *Virtual) received() {
	v.c.submit()
	r, resends := v.c.adapter.(resender)
	v.ended = v.c.closed()
	if v.ended || len(v.c.adapter.Bytes()) > 0 || resends && r.WantsResend() {
		v.c.wake()
	}
}

// Wants tells whether Look has something to do besides the timers.
func (v *Virtual) Wants() bool { return v.c.queued.Load() || len(v.c.commands) > 0 }

// Look runs the timers and sends all output; true: the connection is over.
func (v *Virtual) Look() (over bool) {
	v.c.queued.Store(false)
	v.c.tickDue = true
	v.c.followClock()
	for v.c.step(v.c.group.cfg.Monotonic()) {
	}
	return v.c.over
}
