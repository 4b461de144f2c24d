package marketdata

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/marketdata/bulk"
	"exchange/marketdata/feed"
	"exchange/marketdata/internal/soupport"
	"exchange/ouch/soupbin"
)

// connection is one client of a Server: a goroutine that reads its few packets, and one that
// writes.
type connection struct {
	server *Server
	conn   net.Conn

	// The session core is used by both goroutines, for as long as it takes to make or read bytes,
	// never while they travel.
	mu     sync.Mutex
	core   soupbin.Server
	answer []byte // to a login, or why the connection ends; to be sent before anything else
	fault  error  // of what the client sent: the connection ends when the answer is sent
	reader feed.Reader
	live   uint64 // the next number at the login: what is before it is a replay
	ended  bool   // the login was for an earlier session than the server's

	armed atomic.Bool
	wake  chan struct{}

	// sending is held from the moment at which bytes are taken from the core until the socket has
	// them, so that they go out in order. It comes before mu.
	sending sync.Mutex
	short   express
	buf     []byte // the writer's
	rest    []byte // what the socket did not take of what was sent expressly

	once sync.Once
	done chan struct{}
	why  error // of the end; read after done
}

func (s *Server) newConnection(conn net.Conn) *connection {
	c := &connection{server: s, conn: conn, core: soupbin.MakeServer(s.port.Now()), wake: make(chan struct{}, 1),
		done: make(chan struct{})}
	c.short.open(conn)
	return c
}

// End closes the connection; the first reason counts.
func (c *connection) End(why error) {
	c.once.Do(func() {
		c.why = why
		close(c.done)
		c.conn.Close()
	})
}

// wakeIfArmed wakes the writer if it waits for messages.
func (c *connection) wakeIfArmed() {
	if c.armed.Load() && c.armed.Swap(false) {
		c.wakeNow()
	}
}

func (c *connection) wakeNow() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Run serves the connection to its end and says why it ended.
func (c *connection) Run() error {
	var reading sync.WaitGroup
	reading.Go(func() { c.End(soupport.Read(c.conn, c.receive)) })
	why := c.write()
	if why == ErrEndOfSession {
		c.awaitClose()
	}
	c.End(why)
	reading.Wait()
	if why == ErrEndOfSession {
		return why
	}
	return c.why
}

// awaitClose lets the client read to the end and close first. Its next heartbeat to a closed socket
// would reset the connection, and take away what it has not read.
func (c *connection) awaitClose() {
	if half, ok := c.conn.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
		select {
		case <-c.done:
		case <-time.After(c.server.port.WriteTimeout):
		}
	}
}

// refuse ends the connection of a client whose bytes are not taken: the writer tells it why, and
// closes.
func (c *connection) refuse(why error) error {
	c.mu.Lock()
	c.answer, c.fault = soupbin.AppendPacket(c.answer, soupbin.Debug, []byte(why.Error())), why
	c.mu.Unlock()
	c.wakeNow()
	<-c.done
	return why
}

// suspend lets the writer tell a client that is logged in why it is not served any more, and close.
func (c *connection) suspend(why string) {
	c.mu.Lock()
	if c.core.LoggedIn() && c.fault == nil {
		c.answer, c.fault = soupbin.AppendPacket(c.answer, soupbin.Debug, []byte(why)),
			fmt.Errorf("%w: %s", ErrSuspended, why)
	}
	c.mu.Unlock()
	c.wakeNow()
}

// receive takes the first packet of in and says how many bytes it had; 0: it is not complete.
func (c *connection) receive(in []byte) (int, error) {
	c.mu.Lock()
	now := c.server.port.Now()
	e, n, err := c.core.Receive(in, now)
	if err == nil && e.Kind == soupbin.LoginRequested {
		c.login(&e.Login, now)
	}
	c.mu.Unlock()
	switch {
	case err != nil:
		return 0, c.refuse(err)
	case e.Kind == soupbin.LogoutRequested:
		return 0, ErrLoggedOut
	}
	return n, nil
}

// login answers a login: the writer sends it, and goes on from the number.
func (c *connection) login(l *soupbin.Login, now int64) {
	defer c.wakeNow()
	s := c.server
	var refused error
	c.answer, refused = s.port.Check(c.answer, &c.core, l)
	if refused != nil {
		return
	}
	active := s.session.Load()
	if active == nil {
		c.answer = c.core.Reject(c.answer, soupbin.SessionNotAvailable, now)
		return
	}
	session, store := s.sessionFor(l, *active)
	first, next := store.FirstAvailable(), store.Next()
	number, ok := l.Decide(session, first, next)
	if nothing := next == 1; nothing && l.Number == 0 {
		// a replica that comes back: what comes from now on is the day so far, not what is new
		ok = false
	}
	if !ok {
		c.answer = c.core.Reject(c.answer, soupbin.SessionNotAvailable, now)
		return
	}
	c.answer = c.core.Accept(c.answer, session, number, now)
	c.reader, c.live, c.ended = store.NewArchiveReader(number), next, session != *active
}

// write sends until the connection ends.
func (c *connection) write() error {
	ticker := time.NewTicker(c.server.tick)
	defer ticker.Stop()
	for {
		most := sendBuffer
		if c.replays() {
			most = replayBuffer
			bulk.Send(most)
			c.buf = slices.Grow(c.buf[:0], most+feed.MaxMessage)
		}
		sent, err := c.send(most)
		switch {
		case err != nil:
			return err
		case sent > 0:
			continue
		}
		select {
		case <-c.wake:
		case <-ticker.C:
		case <-c.done:
			return ErrServerClosed
		}
	}
}

// replays tells whether about a whole buffer of old messages is to be sent next.
func (c *connection) replays() bool {
	const messages = replayBuffer / 32
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.live > 0 && c.reader.Number()+messages < c.live
}

// send writes what there is to send now; an error ends the connection.
func (c *connection) send(most int) (sent int, err error) {
	c.sending.Lock()
	defer c.sending.Unlock()
	c.mu.Lock()
	out, last := c.fill(append(c.buf[:0], c.rest...), most)
	c.mu.Unlock()
	c.buf, c.rest = out, c.rest[:0]
	if len(out) > 0 {
		if err := c.server.port.Write(c.conn, out); err != nil {
			return 0, err
		}
	}
	return len(out), last
}

// expressBuffer is how much is sent expressly at a time, and a message: about what an exchange says
// at once with a hundred orders under way.
const expressBuffer = 4 << 10

// expressly is send on the thread of the store's writer, of a few messages, and waits for nothing.
// It tells whether all there is went out; the connection's own writer does the rest.
func (c *connection) expressly() bool {
	if !c.short.possible() || !c.sending.TryLock() {
		return false
	}
	defer c.sending.Unlock()
	if len(c.rest) > 0 || !c.mu.TryLock() {
		return false
	}
	if !c.core.LoggedIn() || len(c.answer) > 0 || c.ended {
		c.mu.Unlock()
		return false
	}
	out, err := c.rest[:0], error(nil)
	for now := c.server.port.Now(); len(out) < expressBuffer && err == nil; {
		var message []byte
		if message, err = c.reader.NextInMemory(); err == nil {
			out = c.core.AppendSequenced(out, message, now)
		}
	}
	c.mu.Unlock()
	taken := 0
	if len(out) > 0 {
		taken = c.short.send(out)
	}
	c.rest = out[:copy(out, out[taken:])]
	return errors.Is(err, feed.ErrNotYet) && len(c.rest) == 0
}

// fill takes what there is to send now, at most so many bytes and a message. last is not nil if
// the connection is to be closed after it. Under mu.
func (c *connection) fill(out []byte, most int) (_ []byte, last error) {
	now := c.server.port.Now()
	out = append(out, c.answer...)
	c.answer = c.answer[:0]
	if c.fault != nil {
		return out, c.fault
	}
	if !c.core.LoggedIn() {
		if len(out) > 0 {
			return out, ErrLoginRefused
		}
		return c.core.Tick(out, now)
	}
	// Armed before the store is looked at: what is published later wakes. Ended before it too: what
	// came before the end is sent.
	c.armed.Store(true)
	c.server.follower.Arm()
	ended := c.ended || c.server.ended.Load()
	for len(out) < most {
		message, err := c.reader.Next()
		switch {
		case errors.Is(err, feed.ErrNotYet) && ended:
			return c.core.EndOfSession(out, now), ErrEndOfSession
		case errors.Is(err, feed.ErrNotYet):
			return c.core.Tick(out, now)
		case err != nil:
			return soupbin.AppendPacket(out, soupbin.Debug, []byte(ErrTooSlow.Error())), ErrTooSlow
		}
		out = c.core.AppendSequenced(out, message, now)
	}
	return out, nil
}
