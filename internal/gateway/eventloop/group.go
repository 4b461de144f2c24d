package eventloop

import (
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/ringlink"
	"exchange/internal/store/reports"
	"exchange/internal/waitset"
)

// Config is what the event loops need of their replica. Any goroutine may call its functions.
type Config struct {
	// Processors is how many the replica may use. It decides who runs the event loops.
	Processors    int
	InboxCommands int // a power of two
	// TickEvery is how often adapters run their timers.
	TickEvery time.Duration
	// WriteTimeout is how long a piece of output may stay unsent.
	WriteTimeout time.Duration
	// Monotonic never falls. The time of day is the sum of Steady, which does not step, and Ahead,
	// which may. Ahead may be nil. All are in ns.
	Monotonic, Steady, Ahead func() int64
	// Wake wakes the replica's loop.
	Wake func()
}

// threads is how many event loops have a goroutine of their own, and serve the sockets. With none,
// the replica's loop does: on few processors threads would wait for each other longer than they
// work.
func threads(processors int) int {
	if processors < 8 {
		return 0
	}
	return min(processors/4, 4)
}

// Group is the event loops of one replica, their inbox, and the connection of each session. Poll,
// Send and Rest are for the replica's loop alone.
type Group struct {
	Inbox *Inbox

	cfg      Config
	embedded *loop   // the one that the replica's loop runs; nil: the group is not open
	loops    []*loop // those with a goroutine
	leader   atomic.Int32
	accepted atomic.Uint32
	polled   uint64 // the inbox's tail at the last call of Received
	stop     chan struct{}
	running  sync.WaitGroup

	// sessions has the one connection of each session, from its logon until the state machine has
	// answered its end.
	sessions   [reports.MaxSessions]atomic.Pointer[Conn]
	mu         sync.Mutex
	contenders map[*Conn]struct{} // their Claim has failed
}

// NewGroup makes a group without event loops, which is enough for virtual connections.
func NewGroup(cfg Config) *Group {
	return &Group{
		Inbox: newInbox(cfg.InboxCommands, cfg.Wake), cfg: cfg, stop: make(chan struct{}),
		contenders: map[*Conn]struct{}{},
	}
}

// Open makes the event loops.
func (g *Group) Open() (err error) {
	g.embedded, err = g.newLoop(g.cfg.Wake)
	if err != nil {
		return err
	}
	for range threads(g.cfg.Processors) {
		awake := make(chan struct{}, 1)
		l, err := g.newLoop(wakeThrough(awake))
		if err != nil {
			return err
		}
		g.loops = append(g.loops, l)
		g.running.Go(func() { l.run(awake, g.stop) })
	}
	return nil
}

// WaitIn makes the sockets that the replica's loop serves wake that loop directly. The loop sleeps
// in the set, and has not begun yet.
//
// WaitIn returns the longest sleep after which the adapters' timers still run about on time.
func (g *Group) WaitIn(set *waitset.Set) (time.Duration, error) {
	l := g.embedded
	l.inSet = true
	return g.cfg.TickEvery / 2, l.poller.join(set, func() { l.alerted.Store(true) })
}

// Polls reports whether a client with a ring has been served since the replica's loop last slept.
// Its next frame does not wake the loop until Rest has asked for that.
func (g *Group) Polls() bool { return len(g.embedded.rings) > 0 }

func (g *Group) newLoop(wake func()) (l *loop, err error) {
	l = &loop{group: g, wake: wake, conns: map[int32]*Conn{}}
	l.poller, err = newPoller(l.alert)
	if err != nil {
		return nil, err
	}
	return l, nil
}

// Close ends the event loops. The replica's loop has ended, and all connections are abandoned.
func (g *Group) Close() {
	close(g.stop)
	g.running.Wait()
	for _, l := range g.loops {
		l.poller.close()
	}
	if g.embedded != nil {
		g.embedded.poller.close()
	}
}

// Connect makes a connection of an accepted socket, with TLS unless secure is nil. adapt makes its
// adapter and its owner. Nothing happens until Conn.Start or Conn.Virtual is called.
func (g *Group) Connect(accepted net.Conn, secure *tls.Config, adapt func(*Conn) (Adapter, Owner)) {
	c := &Conn{Events: make(chan *book.Event, maxEvents), group: g}
	if g.cfg.Ahead != nil {
		c.ahead = g.cfg.Ahead()
	}
	c.socket.Conn, c.socket.fd, c.socket.closer = accepted, -1, accepted.Close
	if secure != nil {
		c.socket.tls = tls.Server(&c.socket, secure)
	}
	c.loop = g.embedded
	if _, isRing := accepted.(*ringlink.Socket); isRing {
		// Close waits for the goroutine that reads the bells, and the loop must not.
		c.socket.closer = func() error {
			go accepted.Close()
			return nil
		}
	} else if len(g.loops) > 0 {
		c.loop = g.loops[g.accepted.Add(1)%uint32(len(g.loops))]
	}
	c.adapter, c.owner = adapt(c)
}

// Poll runs one turn of the event loop that belongs to the replica's loop. now is when the turn of
// that loop began.
func (g *Group) Poll(now int64) {
	if g.embedded != nil {
		g.embedded.turn(now)
	}
}

// Send is Poll for the connections that Answer has named. It does not look for input.
func (g *Group) Send(now int64) {
	if g.embedded != nil {
		g.embedded.serveReady(now)
	}
}

// Received tells whether commands have come since the last call.
func (g *Group) Received() bool {
	before := g.polled
	g.polled = g.Inbox.tail.Load()
	return g.embedded != nil && g.polled != before
}

// Rest tells whether the replica's loop may sleep. Config.Wake is called when there is work again.
//
// A loop that sleeps in a set misses no call of Config.Wake, and comes here only after a turn
// without work. So the commands in the inbox wait for something else, such as a commit, which wakes
// it too.
func (g *Group) Rest() bool {
	if l := g.embedded; l != nil && l.inSet {
		return l.rest()
	}
	return g.Inbox.Waiting() == 0 && (g.embedded == nil || g.embedded.rest())
}

// Answer has the connections of the sessions send their new reports. A session that connects later
// finds its reports in the store.
func (g *Group) Answer(sessions []uint16) {
	for _, s := range sessions {
		if c := g.Holder(s); c != nil {
			c.wake()
		}
	}
}

// Deliver passes an event without a sequence number to its session's connection. It does not wait:
// a connection that does not keep up with these events is cut.
func (g *Group) Deliver(e *book.Event) {
	c := g.Holder(e.Session)
	if c == nil || e.Kind != book.SessionMessageSent && e.Kind != book.SessionClosed && e.Kind != book.CommandDropped {
		return
	}
	select {
	case c.Events <- new(*e):
		c.wake()
	default:
		c.Cut()
	}
}

// Holder returns the session's connection, or nil.
func (g *Group) Holder(session uint16) *Conn { return g.sessions[session].Load() }

// Holder returns the connection that has a session which this one asks for, or nil.
func (c *Conn) Holder(session uint16) *Conn { return c.group.Holder(session) }

// Claim gives the session to the connection, unless another one has it. In that case the adapter's
// Tick is called whenever a connection ends.
func (c *Conn) Claim(session uint16) bool {
	g := c.group
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.sessions[session].CompareAndSwap(nil, c) {
		g.contenders[c] = struct{}{}
		return false
	}
	delete(g.contenders, c)
	c.session = session
	return true
}

// TakeOver gives the session to the connection, and returns the one that had it, or nil.
func (c *Conn) TakeOver(session uint16) *Conn {
	c.session = session
	return c.group.sessions[session].Swap(c)
}

// release frees the session of a connection that has ended.
func (g *Group) release(c *Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sessions[c.session].CompareAndSwap(c, nil)
	delete(g.contenders, c)
	for other := range g.contenders {
		other.signal(tick)
	}
}
