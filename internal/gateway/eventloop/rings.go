package eventloop

import (
	"cmp"
	"io"
	"slices"
	"syscall"

	"exchange/internal/ringlink"
)

// A shared-memory connection (package ringlink) differs from a socket only in how its bytes are
// carried, and in how the event loop notices input. The loop either polls the client's ring, or
// asks the client for a bell, which is a wake-up byte on a Unix socket. The replica's own loop
// serves all such connections, because a handoff between threads would take longer than an order.
//
// Invariant: after a step in the event loop has consumed all input, either the ring is in
// loop.rings, or its client has been asked for a bell. A connection that is lent to a goroutine is
// never in loop.rings.

// maxPolledRings is the maximum number of rings that the event loop polls. If there are more, the
// clients that have been idle longest are asked to send a wake-up instead.
const maxPolledRings = 64

// polledRing is a shared-memory ring that the event loop checks for a new frame in every turn.
type polledRing struct {
	watch  ringlink.Watch
	conn   *Conn
	readAt int64
}

// pollRings signals each connection whose polled ring has a new frame. Checking a ring needs no
// system call.
func (l *loop) pollRings(now int64) {
	for i := len(l.rings) - 1; i >= 0; i-- {
		if r := &l.rings[i]; r.watch.Ready() {
			l.framedAt = now
			r.conn.signal(readable)
			l.stopPolling(r.conn)
		}
	}
}

// awaitFrame makes sure that the event loop notices the connection's next frame, either by polling
// the ring or by asking the client for a wake-up. It is called after a step.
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
	if c.bellRequested {
		c.bellRequested = false
		r.watch.CancelBell()
	}
	l.rings = append(l.rings, r)
	c.polled = len(l.rings)
}

// makeRoom reports whether the loop can poll another ring, whose last input was at readAt. If the
// list is full, it drops the ring that has been idle longest, provided that ring's last input is
// older.
func (l *loop) makeRoom(readAt int64) bool {
	if len(l.rings) < maxPolledRings {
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
	r.conn.bellRequested = true
	if !r.watch.AskForBell() {
		r.conn.signal(readable)
	}
}

// restRings stops polling before the event loop sleeps, and asks each polled client to send a
// wake-up with its next frame.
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

// readRing implements socket.Read for a shared-memory connection. As with TCP, a client that closes
// without having read all output causes ECONNRESET instead of io.EOF.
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

// showLeader publishes the leader's id to a shared-memory client. It does nothing for other
// clients.
func (s *socket) showLeader(id int) {
	if s.link != nil {
		s.link.SetLeader(id)
	}
}

// RingsBusy reports whether a polled ring has had input within the last ringsBusyFor. Only the
// replica's loop may call it.
func (g *Group) RingsBusy(now int64) bool { return g.embedded != nil && g.embedded.ringsBusy(now) }

func (l *loop) ringsBusy(now int64) bool { return now-l.framedAt < ringsBusyFor }

// SetLeader publishes the leader's id to the shared-memory clients. The id 0 means that no leader
// is known. Only the replica's loop may call it.
func (g *Group) SetLeader(id int) {
	if g.leader.Swap(int32(id)) != int32(id) && g.embedded != nil {
		g.embedded.tickedAt = 0 // This forces a tick, at which each connection publishes the id.
	}
}
