package eventloop

import (
	"cmp"
	"io"
	"slices"
	"syscall"

	"exchange/internal/ringlink"
)

// A connection through shared memory (package ringlink) differs from the others only in how its
// bytes are carried, and in how the loop learns that they have come. The replica's own loop serves
// all such connections, since a second thread would cost more than the order.
//
// Invariant: after a step in the loop that has left no input, the ring is either in loop.rings, or
// its client is asked to ring the bell. A connection that is lent is never in loop.rings.

// mostPolled bounds the rings that a turn looks at. Those that have been idle longest ring the
// bell.
const mostPolled = 64

// polledRing is a ring whose next frame the loop looks for in each turn.
type polledRing struct {
	watch  ringlink.Watch
	conn   *Conn
	readAt int64
}

// pollRings signals the connections whose next frame has come. It makes no system call.
func (l *loop) pollRings(now int64) {
	for i := len(l.rings) - 1; i >= 0; i-- {
		if r := &l.rings[i]; r.watch.Ready() {
			l.framedAt = now
			r.conn.signal(readable)
			l.stopPolling(r.conn)
		}
	}
}

// awaitFrame sees to it that the connection's next frame brings a step. It is called after a step.
func (l *loop) awaitFrame(c *Conn) {
	if c.socket.hasInput {
		l.stopPolling(c)
		return
	}
	r := polledRing{watch: c.socket.link.Watch(), conn: c, readAt: c.readAt}
	if c.polled != 0 {
		l.rings[c.polled-1] = r
		return
	}
	if !c.loggedOn || !l.makeRoom(c.readAt) {
		l.askForBell(r)
		return
	}
	if c.belled {
		c.belled = false
		r.watch.CancelBell()
	}
	l.rings = append(l.rings, r)
	c.polled = len(l.rings)
}

// makeRoom tells whether one more ring can be polled, which had its last input at readAt.
func (l *loop) makeRoom(readAt int64) bool {
	if len(l.rings) < mostPolled {
		return true
	}
	idlest := slices.MinFunc(l.rings, func(a, b polledRing) int { return cmp.Compare(a.readAt, b.readAt) })
	if idlest.readAt >= readAt {
		return false
	}
	l.askForBell(idlest)
	return true
}

func (l *loop) askForBell(r polledRing) {
	l.stopPolling(r.conn)
	r.conn.belled = true
	if !r.watch.AskForBell() {
		r.conn.signal(readable)
	}
}

// restRings asks all clients to ring, before the loop sleeps.
func (l *loop) restRings() {
	for len(l.rings) > 0 {
		l.askForBell(l.rings[0])
	}
}

func (l *loop) stopPolling(c *Conn) {
	if c.polled == 0 {
		return
	}
	last := len(l.rings) - 1
	l.rings[c.polled-1] = l.rings[last]
	l.rings[last].conn.polled = c.polled
	l.rings[last] = polledRing{}
	l.rings, c.polled = l.rings[:last], 0
}

// readRing is socket.Read for a ring. As over TCP, the input ends in order only if the client has
// read all output.
func (s *socket) readRing(b []byte) (int, error) {
	n, err := s.link.Read(b)
	switch {
	case n == 0 && err == nil:
		return 0, syscall.EAGAIN
	case err == io.EOF && (len(s.unsent) > 0 || !s.link.Acknowledged()):
		return 0, syscall.ECONNRESET
	}
	return n, err
}

// showLeader tells a client with a ring which replica leads.
func (s *socket) showLeader(id int) {
	if s.link != nil {
		s.link.SetLeader(id)
	}
}

// RingsBusy tells whether a polled ring has just had a frame. Only the replica's loop calls it.
func (g *Group) RingsBusy(now int64) bool { return g.embedded != nil && g.embedded.ringsBusy(now) }

func (l *loop) ringsBusy(now int64) bool { return now-l.framedAt < ringsBusyFor }

// SetLeader tells the clients with rings which replica leads; 0: none. Only the replica's loop
// calls it.
func (g *Group) SetLeader(id int) {
	if g.leader.Swap(int32(id)) != int32(id) && g.embedded != nil {
		g.embedded.tickedAt = 0 // each connection passes the leader on with its next tick
	}
}
