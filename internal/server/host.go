package server

import (
	"math/rand/v2"
	"time"

	"exchange/book"
	"exchange/internal/server/peers"
	"exchange/internal/store/oldids"
)

// host is what a replica takes from the machine it runs on. A served replica has the system's; one
// whose loop is called has virtual time (virtual.go).
type host struct {
	// monotonic never falls, wall is the time of day in ns since the Unix epoch and may jump.
	monotonic, wall func() int64
	// ahead is the time of the replica's peers.Clock, which counts from steady: wall is their sum.
	// Both are nil without such a clock.
	steady, ahead func() int64
	// pause is how a gateway waits for room.
	pause func(time.Duration)
	// check, if not nil, lets the time pass that a check of credentials takes.
	check func() bool
	// limits of the state machine; the same on every replica.
	limits book.Limits
	// newest: a leader brings the newest rules into force before it takes orders.
	newest bool
	// secret decides the random ends of calls. It is not 0.
	secret uint64
	// ids says where older client ids are. With its Go, gateways cannot wait for them.
	ids oldids.Options
	// applied, if not nil, is told of each command that was applied.
	applied func(c *book.Command, events []book.Event)
	// planted, if not nil, is the same for a state that is being loaded: see PlantPanic.
	planted func(c *book.Command)
}

// timeOfRecords returns the time by which the daily records age: the earlier of this host's clock
// and the market's time. So one of them alone removes no day. Any goroutine may call it.
func (r *Replica) timeOfRecords() time.Time {
	return time.Unix(0, min(peers.HostTime(r.cfg).UnixNano(), r.host.wall()))
}

// system is the host of a served replica.
func (r *Replica) system() host {
	clock := peers.NewClock(peers.OwnClock(r.cfg))
	clock.FollowsJumps = r.cfg.FollowsJumps
	r.clock = clock
	wall := func() int64 { return monotonic() + clock.Ahead() }
	return host{monotonic: monotonic, wall: wall, steady: monotonic, ahead: clock.Ahead, pause: time.Sleep,
		limits: r.cfg.BookLimits(), ids: idsOnDisk(r.cfg), secret: rand.Uint64() | 1}
}
