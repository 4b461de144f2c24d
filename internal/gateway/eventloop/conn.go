package eventloop

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/consensus/replica/thread"
	"exchange/internal/ringlink"
)

// Adapter is the protocol of one connection. Its methods are called by one goroutine at a time. A
// method that has to wait calls Conn.MayWait first, and returns if it may not: it is called again.
type Adapter interface {
	// Room is how many bytes to read now. While it is 0 the client waits.
	Room() int
	// Receive takes input and returns how many bytes: at least one if there is Room.
	Receive(b []byte) int
	// Follow encodes at most ReportsAtOnce of the session's reports, and takes Conn.Events. It
	// tells whether there may be more.
	Follow() (more bool)
	// Behind tells whether the client reads so slowly that its next reports may not be kept.
	Behind() bool
	// Tick runs the timers. It is called only when Follow has no more.
	Tick()
	// SilenceLimit returns for how long the client may send nothing, in ns, or 0 if there is no
	// limit. The connection enforces it while unsent output keeps Tick from being called.
	SilenceLimit() int64
	// ClockStepped says that Conn.Wall has stepped by so many ns. No timer may notice the step.
	ClockStepped(by int64)
	// Hangup closes the session because the socket has ended.
	Hangup(why error)

	// Commands returns the commands to submit and forgets them. They are valid until the next call.
	Commands() []book.Command
	// Bytes returns the output, valid until the next call. Sent forgets its first n bytes.
	Bytes() []byte
	Sent(n int)
	// Active tells whether the client is logged on.
	Active() bool
	// Closed tells whether the socket is to be closed once Bytes are sent, and why.
	Closed() (closed bool, reason string)
	// Over tells whether the session is closed and no answer of the state machine is awaited.
	Over() bool
}

// Owner is notified of the stages of a connection, at most once of each.
type Owner interface {
	// Stamp completes each Logon command that is submitted before LoggedOn. It must not wait.
	Stamp(logon *book.Command)
	// LoggedOn says that the logon was accepted. It must not wait.
	LoggedOn()
	// Closed says why the socket was closed. fault is the error of a failed handshake or of a
	// broken ring, or nil.
	Closed(reason string, fault error)
	// Ended says that the connection is over and its session is free.
	Ended()
}

const (
	// One step reads readAtOnce bytes at most. It stops encoding after bytesAtOnce, or after
	// batchesAtOnce times ReportsAtOnce reports.
	readAtOnce    = 16 << 10
	bytesAtOnce   = 64 << 10
	batchesAtOnce = 8
	ReportsAtOnce = 64
	// maxEvents bounds Conn.Events.
	maxEvents = 256
	// behindPause is the time between two reads from a client that is Behind, ns: it must not send
	// faster than it reads.
	behindPause = int64(100 * time.Millisecond)
	// heldUpAfter is the while of HeldUp, ns: well below the shortest heartbeat interval.
	heldUpAfter = int64(100 * time.Millisecond)
	// overTimeout bounds the wait for the state machine's answer to the end of a connection, ns.
	overTimeout = int64(5 * time.Second)
	// logonOverTimeout is that bound for a client that left before its logon or reset was answered.
	// A stream keeps that while leaders fail, and the next connection would take the answer.
	logonOverTimeout = int64(time.Minute)
)

// Signals are what has happened to a connection since its last step.
const (
	readable uint32 = 1 << iota
	writable
	untilEmpty // a short read does not show that the socket is empty: its end may be behind the data
	tick
	cut
)

var (
	errWriteTimeout = errors.New("the client has read nothing for gateway.write_timeout")
	errSilent       = errors.New("the client's heartbeats have stopped")
)

// Conn is one client's connection. Abandon, Abandoned, Reset, Cut and Visit may be called by any
// goroutine. Its other methods and fields are for the adapter.
type Conn struct {
	// Events are the session's events without a sequence number.
	Events chan *book.Event
	// Proof is that of the client's password. It goes into each Logon command.
	Proof book.ClientID
	// Credentials are those that the client was checked against. They go into its first Logon only:
	// a client that is logged on stays when its password changes.
	Credentials int64

	group *Group
	loop  *loop // nil: the connection is virtual
	owner Owner

	signals   atomic.Uint32
	queued    atomic.Bool // it is in its loop's queue
	lent      atomic.Bool // a goroutine has it, and will queue it again
	abandoned atomic.Bool

	// Of the event loop alone.
	id               int32 // 0: the loop has not seen it yet
	watched, stalled bool  // it is in the poller; in the list of those that wait for the inbox
	polled           int   // its place in loop.rings, from 1; 0: it is not there
	belled           bool  // its client was asked to ring the bell

	mu        sync.Mutex // held during a step
	adapter   Adapter
	socket    socket
	session   uint16 // that it has claimed, 0: none
	mayWait   bool   // the step runs outside the event loop
	mustWait  bool   // the step is to be repeated there
	tickDue   bool
	loggedOn  bool
	resets    bool // a Logon inside its session has not been accepted
	over      bool
	fault     error
	input     []byte         // read, and not taken by the adapter
	commands  []book.Command // not taken by the inbox
	submitted uint64         // see Inbox.putAfter
	ahead     int64          // Config.Ahead at the last tick
	// Monotonic ns: the start of the step, and of the last read. Since when the inbox has taken no
	// command, output has been unsent, and the socket has been closed; 0: that is not so.
	now, readAt, stalledAt, blockedAt, closedAt int64
	buffer                                      [readAtOnce]byte
}

// MayWait tells whether the caller may wait for a disk, a hash or the replica's loop. If not, the
// step is repeated in a goroutine, where it may.
func (c *Conn) MayWait() bool {
	c.mustWait = !c.mayWait
	return c.mayWait
}

// lend passes the connection and its lock from the event loop to a goroutine.
func (c *Conn) lend() {
	c.lent.Store(true)
	go c.stepAside()
	thread.PassOn()
}

// stepAside runs steps outside the event loop for as long as the socket takes more output. Then it
// unlocks the connection and gives it back.
func (c *Conn) stepAside() {
	c.mayWait, c.mustWait = true, false
	for c.step(c.group.cfg.Monotonic()) {
	}
	c.mayWait = false
	c.lent.Store(false)
	c.mu.Unlock()
	c.wake()
}

// step is described in the package comment. It tells whether more output can be sent at once.
func (c *Conn) step(now int64) (more bool) {
	if c.over {
		return false
	}
	if c.abandoned.Load() {
		c.end()
		return false
	}
	c.now = now
	signals := c.signals.Swap(0)
	c.socket.note(signals)
	if signals&tick != 0 {
		c.tickDue = true
		c.followClock()
		c.socket.showLeader(int(c.group.leader.Load()))
	}
	if signals&cut != 0 {
		c.socket.drop()
		c.hangup(net.ErrClosed)
	}
	c.submit()
	c.receive()
	more = c.send()
	c.finish()
	return more
}

// submit puts the adapter's commands into the inbox, behind those that wait for room there.
func (c *Conn) submit() {
	commands := c.adapter.Commands()
	for i := range commands {
		if commands[i].Kind == book.Logon {
			commands[i].ClientID = c.Proof
			if !c.loggedOn {
				commands[i].Credentials = c.Credentials
				c.owner.Stamp(&commands[i])
			}
			c.resets = c.loggedOn
		}
	}
	if len(c.commands) > 0 {
		c.commands = append(c.commands, commands...)
		commands = c.commands
	}
	if len(commands) == 0 || c.abandoned.Load() {
		return
	}
	rest := c.group.Inbox.putAfter(&c.submitted, commands)
	switch {
	case len(rest) == 0:
		c.stalledAt = 0
	case len(rest) < len(commands) || c.stalledAt == 0:
		c.stalledAt = c.now
	default:
		return // it has taken none of c.commands
	}
	c.commands = append(c.commands[:0], rest...)
}

// Stalled is for how long the inbox has taken none of the commands that wait. No input is read
// meanwhile.
func (c *Conn) Stalled() time.Duration {
	if c.stalledAt == 0 {
		return 0
	}
	return time.Duration(c.now - c.stalledAt)
}

// HeldUp tells whether no input has been read for a while because commands wait for the inbox.
func (c *Conn) HeldUp() bool { return len(c.commands) > 0 && c.now-c.readAt > heldUpAfter }

// CloseOutput ends the output and leaves the input open; false: the socket cannot do that. Only
// Adapter.Tick may call it, without Bytes.
func (c *Conn) CloseOutput() bool { return c.socket.closeOutput() }

// Claimed tells whether the connection has been given a session.
func (c *Conn) Claimed() bool { return c.session != 0 }

// room is how many bytes of input the connection takes now.
func (c *Conn) room() int {
	if c.closed() || len(c.commands) > 0 || len(c.socket.unsent) > maxUnsent ||
		c.now-c.readAt < behindPause && c.adapter.Behind() {
		return 0
	}
	return c.adapter.Room()
}

// canReceive tells whether there may be input, and room for it.
func (c *Conn) canReceive() bool { return (len(c.input) > 0 || c.socket.hasInput) && c.room() > 0 }

// receive gives the adapter one piece of input.
func (c *Conn) receive() {
	if !c.canReceive() {
		return
	}
	if len(c.input) == 0 {
		n, err := c.socket.receive(c.buffer[:min(c.adapter.Room(), readAtOnce)])
		if err != nil {
			c.hangup(err)
		}
		if n == 0 {
			return
		}
		c.input, c.readAt = c.buffer[:n], c.now
	}
	c.input = c.input[c.adapter.Receive(c.input):]
	c.submit()
}

// ReadToEnd reads the input that has arrived without waiting for the poller, so that the adapter
// learns whether the client has closed the socket. Only a function given to Visit may call it.
func (c *Conn) ReadToEnd() {
	if c.socket.waits() {
		return
	}
	c.socket.hungUp() // a ring learns of its end by this question
	c.socket.note(readable | untilEmpty)
	for n := 0; n < batchesAtOnce && c.canReceive(); n++ {
		c.receive()
	}
}

// send writes one piece of output, and runs the timers once all reports are sent. A client that
// does not read costs no memory: its reports stay in the store.
func (c *Conn) send() (more bool) {
	if !c.flush() {
		return false
	}
	more = true
	for n := 0; more && !c.mustWait && n < batchesAtOnce && len(c.adapter.Bytes()) <= bytesAtOnce; n++ {
		more = c.adapter.Follow()
	}
	if !more && c.tickDue {
		c.adapter.Tick()
		c.tickDue = c.mustWait
	}
	c.submit()
	if b := c.adapter.Bytes(); len(b) > 0 {
		err := c.socket.send(b)
		c.adapter.Sent(len(b))
		if err != nil {
			c.fail(err)
		}
	}
	return c.flush() && more
}

// flush writes what the socket did not take earlier, and tells whether nothing is left.
func (c *Conn) flush() bool {
	switch err := c.socket.flush(); {
	case err != nil:
		c.fail(err)
	case len(c.socket.unsent) == 0:
		c.blockedAt = 0
	case c.blockedAt == 0:
		c.blockedAt = c.group.cfg.Monotonic()
	case c.now-c.blockedAt >= int64(c.group.cfg.WriteTimeout):
		c.fail(errWriteTimeout)
	case c.isSilent():
		c.fail(errSilent)
	}
	return len(c.socket.unsent) == 0
}

// isSilent reports whether the client has sent nothing for longer than its protocol allows. Input
// that the connection has not taken yet is a sign of life.
func (c *Conn) isSilent() bool {
	limit := c.adapter.SilenceLimit()
	return limit > 0 && c.now-c.readAt >= limit && len(c.input) == 0 && !c.socket.hasInput
}

// fail gives up the output. The client asks for it again when it comes back.
func (c *Conn) fail(why error) {
	c.socket.drop()
	c.hangup(fmt.Errorf("the client does not take what is sent: %w", why))
}

func (c *Conn) hangup(why error) {
	if errors.Is(why, ringlink.ErrBroken) {
		c.fault = why
	}
	c.adapter.Hangup(why)
	c.submit()
}

func (c *Conn) closed() bool {
	closed, _ := c.adapter.Closed()
	return closed
}

// finish notifies the owner of the logon, and closes and ends the connection when that is due.
func (c *Conn) finish() {
	if !c.loggedOn && c.adapter.Active() {
		c.loggedOn = true
		c.owner.LoggedOn()
	}
	c.resets = c.resets && !c.adapter.Active()
	closed, reason := c.adapter.Closed()
	if !closed || len(c.commands)+len(c.socket.unsent) > 0 {
		return
	}
	if c.closedAt == 0 {
		if !c.MayWait() {
			return
		}
		c.closedAt = c.now
		c.socket.shutdown()
		c.owner.Closed(reason, c.fault)
	}
	patience := overTimeout
	if !c.loggedOn || c.resets {
		patience = logonOverTimeout
	}
	if c.adapter.Over() || c.now-c.closedAt > patience {
		c.end()
	}
}

// end frees the session.
func (c *Conn) end() {
	if !c.MayWait() {
		return
	}
	c.over, c.commands, c.socket.hasInput = true, nil, false
	c.socket.close()
	if c.socket.link != nil {
		c.socket.link.Unmap()
	}
	c.group.release(c)
	c.owner.Ended()
}

// signal notes what has happened, and has the connection take a step.
func (c *Conn) signal(signals uint32) {
	c.signals.Or(signals)
	c.wake()
}

// wake has the connection take a step.
func (c *Conn) wake() {
	if !c.queued.Load() && !c.queued.Swap(true) && c.loop != nil {
		c.loop.enqueue(c)
	}
}

// Cut closes the socket as if the client had: the state machine is notified of the disconnect.
func (c *Conn) Cut() {
	c.socket.close()
	c.signal(cut)
}

// Abandon ends the connection and submits nothing more: the replica stops, or the session has
// another connection.
func (c *Conn) Abandon() {
	c.abandoned.Store(true)
	c.Cut()
}

// Abandoned tells whether Abandon or Reset was called.
func (c *Conn) Abandoned() bool { return c.abandoned.Load() }

// Reset is Abandon when the replica stops serving; another one sends what the client lacks. The
// replica's loop calls it for all connections, so it does not wait for the close. An orderly close
// would leave the connection in TIME_WAIT here: a later one from the same port loses 10 ms by that.
func (c *Conn) Reset() {
	c.socket.resets.Store(true)
	c.abandoned.Store(true)
	if c.loop == nil {
		c.Cut()
	} else {
		go c.Cut()
	}
}

// Visit calls f with the adapter between two steps, and submits the commands that follow. It waits
// for the end of a step. A connection that visits another must not be visited itself meanwhile.
func (c *Conn) Visit(f func(Adapter)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(c.adapter)
	c.submit()
	if len(c.commands) > 0 {
		c.wake()
	}
}

// HungUp tells whether the client has closed its side, even if its input has not all been read.
func (c *Conn) HungUp() bool { return c.socket.hungUp() }

// InputAge returns a lower bound for the time since the client's last input reached this host. It
// includes the time for which the process was stopped.
func (c *Conn) InputAge() time.Duration { return c.socket.inputAge() }

// Socket returns the connection as it was accepted, for its addresses only.
func (c *Conn) Socket() net.Conn { return c.socket.Conn }

// TLS returns the connection's TLS layer, for its state only; nil: there is none.
func (c *Conn) TLS() *tls.Conn { return c.socket.tls }
