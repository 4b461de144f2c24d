package gateway

import (
	"bytes"
	"strings"
	"sync"
	"sync/atomic"

	"exchange/book"
	"exchange/internal/gateway/admission"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/standby"
)

// This file is the replica's end of a standby connection. Package standby describes the protocol.
//
//  1. A new connection whose first byte begins the greeting gets a standbyAdapter.
//  2. With a valid ticket, the connection stops counting towards the connection limits. A session
//     has at most one standby connection at a replica.
//  3. When the log says that the session's replica is silent, the connection counts again, and gets
//     a fresh adapter of its protocol. Its Logon command names the replica that it leaves.

// maxGreeting is the maximum length of a greeting with its ticket, in bytes.
const maxGreeting = 128

// standbys holds the standby connections of one protocol.
type standbys struct {
	// The field limiter counts their file descriptors.
	limiter *admission.Door

	mu        sync.Mutex
	bySession map[uint16]*standbyAdapter
}

func newStandbys() *standbys {
	return &standbys{limiter: admission.New(admission.Limits{All: admission.SpareDescriptors()}),
		bySession: map[uint16]*standbyAdapter{}}
}

// add records a standby connection, and ends an earlier one of its session. It returns false if
// there is no room.
func (all *standbys) add(a *standbyAdapter) bool {
	if all.limiter.Enter(a.c.remote(), a.c.g.now()) != nil {
		return false
	}
	all.mu.Lock()
	earlier := all.bySession[a.session]
	all.bySession[a.session] = a
	all.mu.Unlock()
	if earlier != nil {
		earlier.c.Abandon()
	}
	a.c.standby = a
	return true
}

// remove forgets the client's standby connection, if it is one.
func (all *standbys) remove(c *client) {
	a := c.standby
	if a == nil {
		return
	}
	c.standby = nil
	all.limiter.Leave(c.remote())
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.bySession[a.session] == a {
		delete(all.bySession, a.session)
	}
}

// call wakes the standby connections whose sessions are at the replica, and returns their number.
func (all *standbys) call(replica int) (called int) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, a := range all.bySession {
		if a.replica == replica && !a.called.Swap(true) {
			a.c.Tick()
			called++
		}
	}
	return called
}

// callStandbys lets sessions move here if a Gateway command says that their replica is silent, or
// no longer serves.
func (e *Entry) callStandbys(c *book.Command) {
	cause := "the leader finds it silent"
	if c.Code == book.GatewayCloses {
		cause = "its stream has ended"
	} else if c.Code != book.GatewayStalls {
		return
	}
	if n := e.fix.standbys.call(c.Gateway()) + e.ouch.standbys.call(c.Gateway()); n > 0 {
		e.on.Log.Info().Int("peer", c.Gateway()).Str("cause", cause).Int("sessions", n).
			Msg("sessions move here from another replica")
	}
}

// undecided is a connection's adapter until its first input shows whether it is a standby
// connection. Meanwhile the protocol's adapter runs the logon timeout.
type undecided struct {
	eventloop.Adapter
	c     *client
	owner eventloop.Owner
}

// adaptUndecided returns the adapter and the owner of a connection that has sent nothing yet.
func (g *gateway) adaptUndecided(c *client) (eventloop.Adapter, eventloop.Owner) {
	adapter, owner := g.adapt(c)
	return &undecided{adapter, c, owner}, owner
}

func (u *undecided) Receive(b []byte) int {
	c := u.c
	switch {
	case len(b) == 0:
		return 0
	case c.movesFrom != 0 && b[0] == standby.Heartbeat: // This echo has crossed standby.Move.
		rest := bytes.TrimLeft(b, string(standby.Heartbeat))
		return len(b) - len(rest) + u.Receive(rest)
	case c.movesFrom == 0 && b[0] == standby.Greeting[0] && !c.hasRing():
		a := &standbyAdapter{c: c, receivedAt: c.g.e.on.Monotonic()}
		c.Become(a, u.owner)
		return a.Receive(b)
	}
	c.Become(u.Adapter, u.owner)
	return u.Adapter.Receive(b)
}

// standbyAdapter is the eventloop.Adapter of a standby connection. It ends the connection without
// an answer or a log line, because a standby connection is no attempt to log on.
type standbyAdapter struct {
	c *client
	// The field greeting collects the first line. The next three fields come from its ticket.
	greeting []byte
	ticket   string
	session  uint16
	replica  int
	// The field access is the session's logonEntry.access, for which the ticket was valid.
	access string
	// The field called is set by the replica's loop when the session may move.
	called atomic.Bool
	// These are the times of the last echo and the last heartbeat, in monotonic ns.
	receivedAt, sentAt int64
	// The field unechoed counts the heartbeats that the client has not echoed yet.
	unechoed int
	out      []byte
}

func (a *standbyAdapter) Receive(b []byte) int {
	if a.ticket != "" {
		a.receivedAt = a.c.g.e.on.Monotonic()
		a.unechoed -= len(b)
		if a.unechoed < 0 {
			a.c.Abandon()
		}
		return len(b)
	}
	a.greeting = append(a.greeting, b...)
	line, complete := strings.CutSuffix(string(a.greeting), "\n")
	if len(a.greeting) > maxGreeting || complete && !a.accept(line) {
		a.c.Abandon()
	}
	return len(b)
}

// accept reports whether the greeting makes the connection a standby connection. Behind a load
// balancer, the connection may have reached the session's own replica, where it is of no use.
func (a *standbyAdapter) accept(greeting string) bool {
	g := a.c.g
	ticket, greets := strings.CutPrefix(greeting, standby.Greeting)
	session, replica, valid := g.checkTicket(ticket)
	if !greets || !valid || replica == g.e.cfg.ID {
		return false
	}
	a.ticket, a.session, a.replica = ticket, session, replica
	a.access = a.currentAccess()
	if !g.standbys.add(a) {
		return false
	}
	a.c.leave()
	a.sendHeartbeat(g.e.on.Monotonic())
	return true
}

func (a *standbyAdapter) currentAccess() string {
	return a.c.g.e.directory.logons.byNumber[a.session].Load().access
}

func (a *standbyAdapter) sendHeartbeat(now int64) {
	a.out, a.sentAt = append(a.out, standby.Heartbeat), now
	a.unechoed++
}

func (a *standbyAdapter) Tick() {
	switch now := a.c.g.e.on.Monotonic(); {
	case a.called.Load():
		a.move()
	case now-a.receivedAt > int64(standby.Timeout), a.ticket != "" && a.access != a.currentAccess():
		a.c.Abandon()
	case a.ticket != "" && now-a.sentAt >= int64(standby.HeartbeatEvery):
		a.sendHeartbeat(now)
	}
}

// move tells the client to log on. It ends the connection instead if the logon would be refused, so
// that the client does not give up a connection that may still work.
func (a *standbyAdapter) move() {
	c, g := a.c, a.c.g
	g.standbys.remove(c)
	if _, _, valid := g.checkTicket(a.ticket); !valid || g.count(c.remote()) != nil {
		c.Abandon()
		return
	}
	c.left.Store(false)
	c.movesFrom = a.replica
	a.out = append(a.out, standby.Move)
}

func (a *standbyAdapter) Bytes() []byte { return a.out }

func (a *standbyAdapter) Sent(n int) {
	a.out = a.out[:copy(a.out, a.out[n:])]
	if c := a.c; c.movesFrom != 0 && len(a.out) == 0 {
		c.Become(c.g.adaptUndecided(c))
	}
}

func (a *standbyAdapter) Room() int                { return maxGreeting }
func (a *standbyAdapter) Hangup(error)             { a.c.Abandon() }
func (a *standbyAdapter) SilenceLimit() int64      { return int64(standby.Timeout) }
func (a *standbyAdapter) Follow() (more bool)      { return false }
func (a *standbyAdapter) WantsResend() bool        { return false }
func (a *standbyAdapter) Behind() bool             { return false }
func (a *standbyAdapter) ClockStepped(int64)       {}
func (a *standbyAdapter) Commands() []book.Command { return nil }
func (a *standbyAdapter) Active() bool             { return false }
func (a *standbyAdapter) Closed() (bool, string)   { return false, "" }
func (a *standbyAdapter) Over() bool               { return false }
