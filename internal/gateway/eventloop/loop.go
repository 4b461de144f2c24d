package eventloop

import (
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/replica/thread"
)

const (
	// turnFor is how long a turn starts new steps, ns. The replica's loop must show soon that it
	// lives, and commands that were read should be proposed.
	turnFor = int64(200 * time.Microsecond)
	// For ringsBusyFor after a ring's frame, the sockets are polled only every socketsEvery, ns.
	// The system call takes a good part of the time that an order over a ring needs.
	ringsBusyFor = int64(100 * time.Microsecond)
	socketsEvery = int64(10 * time.Microsecond)
	// retryEvery is how often connections try a full inbox again while it does not move.
	retryEvery = time.Millisecond
	// spinFor is how long a loop with its own goroutine polls without work before it sleeps, ns:
	// answers to what it has read come sooner than it would wake up.
	spinFor = int64(200 * time.Microsecond)
)

// loop is one event loop. Connections take their steps in the order in which they became ready, and
// one that has more to do goes to the end of the queue. A connection is at most once in woken and
// ready together, and at most once in stalled.
type loop struct {
	group  *Group
	poller *poller
	wake   func() // ends the sleep of whoever runs the loop

	mu      sync.Mutex
	woken   []*Conn
	alerted atomic.Bool // the poller has reported an event since the last turn

	// Of whoever runs the loop.
	inSet   bool // the loop sleeps in a waitset.Set, which sets alerted whenever a socket is ready
	conns   map[int32]*Conn
	lastID  int32
	ready   []*Conn
	stalled []*Conn // they wait for room in the inbox
	rings   []polledRing
	sockets int // how many of conns the poller watches
	// When the sockets were last polled, and when a polled ring last had a frame.
	polledAt, framedAt int64
	// turnAt is when the present turn began, and spent how much of turnFor it has used.
	turnAt, spent int64
	// When the stalled ones last tried, how far the inbox was free then, and when timers last ran.
	retriedAt int64
	freed     uint64
	tickedAt  int64
}

// enqueue has a connection take a step. Any goroutine may call it.
func (l *loop) enqueue(c *Conn) {
	l.mu.Lock()
	l.woken = append(l.woken, c)
	l.mu.Unlock()
	l.wake()
}

// alert ends a sleep because a socket is ready.
func (l *loop) alert() {
	l.alerted.Store(true)
	l.wake()
}

// turn finds out which connections are ready and serves them; it tells whether there were any. A
// loop without sockets makes no system call.
func (l *loop) turn(now int64) (worked bool) {
	alerted := l.alerted.Load() && l.alerted.Swap(false)
	if len(l.conns) > 0 {
		l.pollRings(now)
		if l.sockets > 0 && (alerted || l.socketsDue(now)) {
			l.polledAt = now
			l.poller.poll(l.conns)
		}
		l.retry(now)
		l.tick(now)
	}
	return l.serveReady(now)
}

func (l *loop) socketsDue(now int64) bool {
	switch {
	case l.inSet:
		return false
	case l.ringsBusy(now):
		return now-l.polledAt >= socketsEvery
	}
	return now != l.polledAt
}

// serveReady gives a step to the connections that are known to be ready. All calls with the same
// time are one turn of the replica's loop, and share turnFor. Each serves at least one connection.
func (l *loop) serveReady(now int64) (worked bool) {
	l.mu.Lock()
	l.ready = append(l.ready, l.woken...)
	clear(l.woken)
	l.woken = l.woken[:0]
	l.mu.Unlock()
	if len(l.ready) == 0 {
		return false
	}
	if now != l.turnAt {
		l.turnAt, l.spent = now, 0
	}
	l.serve(l.ready[0], now)
	served := 1
	for before := int64(0); served < len(l.ready) && l.spent < turnFor; served++ {
		now = l.group.cfg.Monotonic()
		if served > 1 {
			l.spent += now - before
		}
		before = now
		l.serve(l.ready[served], now)
	}
	left := copy(l.ready, l.ready[served:])
	clear(l.ready[left:])
	l.ready = l.ready[:left]
	return true
}

// retry wakes the connections that wait for room in the inbox, if there may be some.
func (l *loop) retry(now int64) {
	if len(l.stalled) == 0 {
		return
	}
	freed := l.group.Inbox.freed.Load()
	if freed == l.freed && now-l.retriedAt < int64(retryEvery) {
		return
	}
	l.freed, l.retriedAt = freed, now
	for _, c := range l.stalled {
		c.stalled = false
		c.wake()
	}
	clear(l.stalled)
	l.stalled = l.stalled[:0]
}

// tick has all connections run their timers, if that is due.
func (l *loop) tick(now int64) {
	if now-l.tickedAt < int64(l.group.cfg.TickEvery) {
		return
	}
	l.tickedAt = now
	for _, c := range l.conns {
		c.signal(tick)
	}
}

// serve has a connection take one step, and decides when it takes the next.
func (l *loop) serve(c *Conn, now int64) {
	c.queued.Store(false)
	if c.lent.Load() {
		return
	}
	if !c.mu.TryLock() { // a short visit
		c.wake()
		return
	}
	if c.over {
		l.forget(c)
		c.mu.Unlock()
		return
	}
	l.adopt(c)
	more := c.step(now)
	switch {
	// A client that reads all it gets and still falls behind, such as the drop copy of many busy
	// sessions, needs more than an equal share.
	case c.mustWait, more && c.adapter.Behind():
		l.stopPolling(c)
		c.lend()
		return
	case more, c.canReceive():
		c.wake()
	case len(c.commands) > 0 && !c.stalled:
		c.stalled, l.stalled = true, append(l.stalled, c)
	}
	if c.socket.link != nil {
		l.awaitFrame(c)
	}
	c.mu.Unlock()
}

// adopt gives a new connection its id, and has the poller watch its socket after the handshake.
func (l *loop) adopt(c *Conn) {
	for c.id == 0 {
		l.lastID++
		if l.conns[l.lastID] == nil && l.lastID != 0 {
			c.id, l.conns[l.lastID] = l.lastID, c
		}
	}
	if c.watched || c.socket.fd < 0 {
		return
	}
	c.watched = true
	l.sockets++
	if _, err := c.socket.call(func(int, []byte) (int, error) { return 0, l.poller.watch(c) }, nil); err != nil {
		c.socket.drop()
		c.hangup(err)
	}
}

// forget removes a connection that is over. It may be woken once more.
func (l *loop) forget(c *Conn) {
	delete(l.conns, c.id)
	if c.watched {
		c.watched = false
		l.sockets--
	}
}

// rest tells whether the loop may sleep. If so, wake is called as soon as a connection is ready;
// only the timers and a full inbox need another turn without that.
func (l *loop) rest() bool {
	if !l.idle() {
		return false
	}
	l.restRings()
	if !l.inSet && l.poller.arm(true) { // the alarm may miss what came before it was armed
		l.poller.poll(l.conns)
	}
	return l.idle()
}

func (l *loop) idle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.woken)+len(l.ready) == 0 && !l.alerted.Load()
}

// run runs the loop until stop is closed. awake is what wake sends to.
func (l *loop) run(awake, stop <-chan struct{}) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for worked := int64(0); ; {
		now := l.group.cfg.Monotonic()
		if l.turn(now) && now != l.tickedAt { // no answer follows most ticks
			worked = now
		}
		if now-worked < spinFor || !l.rest() {
			select {
			case <-stop:
				return
			default:
				continue
			}
		}
		switch {
		case len(l.stalled) > 0:
			timer.Reset(retryEvery)
		case len(l.conns) > 0:
			timer.Reset(l.group.cfg.TickEvery - time.Duration(now-l.tickedAt))
		}
		select {
		case <-awake:
		case <-timer.C:
		case <-stop:
			return
		}
	}
}

// wakeThrough returns the wake function of a loop that waits for the channel.
func wakeThrough(awake chan<- struct{}) func() {
	return func() {
		select {
		case awake <- struct{}{}:
			thread.PassOn()
		default:
		}
	}
}
