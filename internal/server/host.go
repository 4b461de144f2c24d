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
	// steady is the time from which the replica's peers.Clock counts: wall is their sum.
	steady func() int64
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

// system is the host of a served replica.
func (r *Replica) system() host {
	clock := peers.NewClock(peers.OwnClock(r.cfg))
	clock.FollowsJumps = r.cfg.FollowsJumps
	r.clock = clock
	wall := func() int64 { return monotonic() + clock.Ahead() }
	return host{monotonic: monotonic, wall: wall, steady: monotonic, pause: time.Sleep,
		limits: r.cfg.BookLimits(), ids: idsOnDisk(r.cfg), secret: rand.Uint64() | 1}
}
