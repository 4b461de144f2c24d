package simulate

import (
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"time"

	"exchange/book"
	"exchange/internal/server"
)

// link is a byte stream between a client and a replica, both ways. Its venue end is a net.Conn
// whose Write never blocks: what lies unread in it has a bound, beyond which the write has timed
// out.
type link struct {
	w        *world
	at       *replica // nil: it is done with the link
	server   int      // that replica's place
	protocol book.Protocol
	venue    *server.VirtualConnection // nil: not accepted yet

	up, down stream
	// broken: nothing moves any more; each end finds out at its time.
	broken                bool
	venueFinds, clientEnd int64
	// hungUp: the venue's end was told; closed by the venue or by the client: what was sent before
	// still arrives.
	hungUp, venueClosed, clientClosed bool
	// deposed: the venue has written to it while a later leader existed.
	deposed bool
	lookAt  int64 // when the venue's timers are due

	// See check_gateways.go. firstRequest is the place of the client's first operation since it
	// logged on here; leaderships counted the leaders when it was last answered.
	openedAt, loggedOnAt           int64
	firstRequest, leaderships      int
	recovered, overflowed, logsOut bool
	// unreadSince is when the venue last wrote while the client had read everything.
	unreadSince int64

	// Of the check of its client's password (crowd.go): known: it has begun.
	check *checked
	known bool
	wait  func() bool
}

// unreadLimit bounds what lies unread in a stream, as socket buffers do.
const unreadLimit = 16 << 10

// stream is bytes on their way, in pieces with the times of their arrival.
type stream struct {
	bytes  []byte
	pieces []piece
}

type piece struct {
	at int64
	n  int
}

func (s *stream) put(b []byte, at int64) {
	if k := len(s.pieces); k > 0 {
		at = max(at, s.pieces[k-1].at)
	}
	s.bytes = append(s.bytes, b...)
	s.pieces = append(s.pieces, piece{at, len(b)})
}

// arrived is how many bytes can be read.
func (s *stream) arrived(now int64) (n int) {
	for _, p := range s.pieces {
		if p.at > now {
			break
		}
		n += p.n
	}
	return n
}

// drop takes n bytes that were read out.
func (s *stream) drop(n int) {
	s.bytes = s.bytes[:copy(s.bytes, s.bytes[n:])]
	for n > 0 {
		if s.pieces[0].n > n {
			s.pieces[0].n -= n
			return
		}
		n -= s.pieces[0].n
		s.pieces = append(s.pieces[:0], s.pieces[1:]...)
	}
}

// truncate keeps the first n bytes.
func (s *stream) truncate(n int) {
	s.bytes = s.bytes[:n]
	for k := range s.pieces {
		if s.pieces[k].n >= n {
			s.pieces[k].n = n
			s.pieces = s.pieces[:k+1]
			return
		}
		n -= s.pieces[k].n
	}
}

func (s *stream) empty() bool { return len(s.bytes) == 0 }

// sever breaks the connection: what is on its way is lost from some point on, and the ends find
// out, each at its time.
func (l *link) sever(clientFinds, venueFinds int64) {
	if l.broken {
		return
	}
	l.broken = true
	l.clientEnd, l.venueFinds = clientFinds, venueFinds
	l.up.truncate(l.w.rng.IntN(len(l.up.bytes) + 1))
	l.down.truncate(l.w.rng.IntN(len(l.down.bytes) + 1))
}

// terminal is the client's end of a link: the initiator of a protocol. Times are those of the day.
type terminal interface {
	Connect(wall int64)
	Receive(wall int64, b []byte)
	Hangup(wall int64)
	Bytes() []byte
	Sent(n int)
}

// dial connects an initiator to a replica and sends its Logon; nil: refused.
func (w *world) dial(server int, protocol book.Protocol, i terminal) *link {
	r := w.replicas[server]
	if r.v == nil || len(r.links) >= 4*maxClients {
		return nil
	}
	l := &link{w: w, at: r, server: server, protocol: protocol, openedAt: w.net.Now()}
	r.links = append(r.links, l)
	i.Connect(w.wall())
	b := i.Bytes()
	l.up.put(b, w.net.Now()+w.delay())
	i.Sent(len(b))
	return l
}

// readAtOnce bounds what a client reads at a time: the frames that a FIX initiator gives are valid
// only up to that.
const readAtOnce = 32 << 10

// receive gives an initiator what has arrived, or a part of it.
func (l *link) receive(i terminal, rng *rand.Rand, now int64) {
	if n := min(l.down.arrived(now), readAtOnce); n > 0 {
		if rng.IntN(4) == 0 {
			n = 1 + rng.IntN(n)
		}
		i.Receive(l.w.wall(), l.down.bytes[:n])
		l.down.drop(n)
	} else if l.ended() && now >= l.clientEnd {
		i.Hangup(l.w.wall())
	}
}

// ended tells whether nothing more arrives at the client. The end of a FIX connection may overtake
// its last bytes, as a reset does. The OUCH gateway keeps its socket open for them.
func (l *link) ended() bool {
	return l.broken || l.venueClosed && (l.protocol == book.FIX || l.down.empty())
}

// send takes what an initiator wants sent.
func (l *link) send(i terminal, now int64) {
	b := i.Bytes()
	if len(b) > 0 && !l.broken {
		l.up.put(b, now+l.w.delay())
	}
	i.Sent(len(b))
}

// serve is the venue's end: what its reader and writer do when they run.
func (l *link) serve(now int64) (over bool) {
	if l.venue == nil {
		if l.broken || l.clientClosed && l.up.empty() {
			return true
		}
		l.venue = l.at.v.Connect(l.protocol, venueEnd{l})
		if l.venue == nil {
			return true
		}
	}
	if l.checking(now) {
		return false
	}
	l.read(now)
	if l.check != nil {
		return false
	}
	if l.venue.Wants() || now >= l.lookAt {
		l.lookAt = now + int64(venueTick)
		return l.venue.Look()
	}
	return false
}

// closeDelay is how long the client's end does not know that the venue's was closed, ns.
const closeDelay = 2000

// venueTick is how often a connection looks at its timers, ns.
const venueTick = 100 * time.Millisecond

func (l *link) read(now int64) {
	if l.hungUp {
		return
	}
	if l.broken && now >= l.venueFinds || l.venueClosed {
		l.hungUp = true
		l.venue.Hangup()
		return
	}
	n := min(l.up.arrived(now), l.venue.Room())
	if n > 0 && l.at.v.Waiting() < inboxSize/4 {
		if l.w.rng.IntN(4) == 0 {
			n = 1 + l.w.rng.IntN(n)
		}
		l.give(l.up.bytes[:n])
		l.up.drop(n)
		return
	}
	if n == 0 && l.clientClosed && !l.broken && l.up.empty() { // a broken link carries no close
		l.hungUp = true
		l.venue.Hangup()
	}
}

// venueEnd is the venue's end as its gateway sees it.
type venueEnd struct{ *link }

var errUnused = errors.New("simulate: not to be called")

func (e venueEnd) Write(b []byte) (int, error) {
	l := e.link
	if len(l.down.bytes) == 0 {
		l.unreadSince = l.w.net.Now()
	}
	switch {
	case l.venueClosed || l.broken && l.w.net.Now() >= l.venueFinds:
		return 0, net.ErrClosed
	case len(l.down.bytes)+len(b) > unreadLimit && l.w.net.Now() > l.unreadSince: // one burst always fits
		l.overflowed = true
		return 0, os.ErrDeadlineExceeded
	case !l.broken && !l.clientClosed:
		l.down.put(b, l.w.net.Now()+l.w.delay())
		l.deposed = l.deposed || l.at != nil && !l.w.plan.servesAll(l.at.id) && l.w.newest != (led{l.at.id, l.at.incarnation})
	}
	return len(b), nil
}

// HungUp tells whether the venue's system knows that the client has left.
func (e venueEnd) HungUp() bool {
	return e.clientClosed && !e.broken || e.broken && e.w.net.Now() >= e.venueFinds
}

// InputAge tells for how long the newest unread input has been at the venue's host.
func (e venueEnd) InputAge() (age time.Duration) {
	now := e.w.net.Now()
	for _, p := range e.up.pieces {
		if p.at <= now {
			age = time.Duration(now - p.at)
		}
	}
	return age
}

func (e venueEnd) Close() error {
	if !e.venueClosed {
		e.venueClosed = true
		// nothing is drawn here: connections are closed in any order
		e.clientEnd = max(e.clientEnd, e.w.net.Now()+closeDelay)
	}
	return nil
}

func (venueEnd) Read([]byte) (int, error)         { return 0, errUnused }
func (venueEnd) LocalAddr() net.Addr              { return nil }
func (venueEnd) RemoteAddr() net.Addr             { return nil }
func (venueEnd) SetDeadline(time.Time) error      { return nil }
func (venueEnd) SetReadDeadline(time.Time) error  { return nil }
func (venueEnd) SetWriteDeadline(time.Time) error { return nil }
