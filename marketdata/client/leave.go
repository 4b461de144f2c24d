package client

import (
	"context"
	"crypto/tls"
	"errors"
	"sync"
	"time"

	"exchange/internal/handshake"
	"exchange/marketdata/feed"
	"exchange/ouch/soupbin"
)

// A host that has lost power closes no connection, so its replica looks like a quiet market. While
// a client reads from one replica, a goroutine therefore watches the reader's progress. It ends the
// connection only on proof that another replica has what the reader waits for. So a quiet market
// and a stall of all replicas move nobody. The files witness.go and snapshot.go get that proof
// for the feed and for a snapshot.

const (
	// lookInterval is how long the reader must have waited before another replica is asked.
	lookInterval = 10 * time.Millisecond
	// aliveWithin is how soon a replica that runs reacts to a new connection. One that has done so
	// is not asked again for the time aliveFor.
	aliveWithin, aliveFor = 25 * time.Millisecond, 100 * time.Millisecond
	// headStart is the time that the reader gets to take what has just arrived.
	headStart = 4 * time.Millisecond
)

// behindError ends a connection whose replica lacks what another replica has.
type behindError struct {
	ahead int // the index of the other replica's address
}

func (behindError) Error() string { return "another replica has later messages" }

// position says what a reader waits for.
type position struct {
	session  feed.Session
	next     uint64 // the number of the next message, or 0 for any
	accepted bool   // whether the replica has accepted the login
	busy     bool   // whether the reader is handling messages, and so does not wait
}

// progress passes a reader's position to the goroutine that watches it.
type progress struct {
	mu sync.Mutex
	at position
}

func (p *progress) set(at position) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at = at
}

func (p *progress) setBusy() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at.busy = true
}

func (p *progress) get() position {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.at
}

// waitsAt sleeps for the given time, and reports whether the reader then still waits at the given
// position. It returns false if the context ends.
func (p *progress) waitsAt(ctx context.Context, at position, d time.Duration) bool {
	return sleep(ctx, d) && !at.busy && p.get() == at
}

// awaitSilence returns the reader's position once it has waited there for lookInterval. It returns
// false if the context ends first.
func (p *progress) awaitSilence(ctx context.Context) (position, bool) {
	for ctx.Err() == nil {
		if at := p.get(); p.waitsAt(ctx, at, lookInterval) {
			return at, true
		}
	}
	return position{}, false
}

// otherThan returns the index of the address to ask in the given attempt. The attempts go round all
// addresses but the one at place.
func otherThan(place, attempt, addresses int) int {
	return (place + 1 + attempt%(addresses-1)) % addresses
}

// sleep returns true after the given time, or false when the context ends.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// watched calls read, and returns its error. If there are several addresses, it runs watch beside
// it. When watch finds a better replica, the context of read ends, and watched returns a
// behindError, unless read has come to its end meanwhile.
func watched(ctx context.Context, addresses int, watch func(context.Context) (ahead int, found bool),
	read func(context.Context) error) error {
	if addresses < 2 {
		return read(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		if ahead, found := watch(ctx); found {
			cancel(behindError{ahead})
		}
	})
	err := read(ctx)
	cancel(nil)
	watching.Wait()
	var behind behindError
	if err != nil && !errors.Is(err, errEnded) && errors.As(context.Cause(ctx), &behind) {
		return behind
	}
	return err
}

// isAlive reports whether the replica at a SoupBinTCP port reacts within aliveWithin. It sends only
// a Logout Request, at which a replica closes the connection, and counts no refused login.
func isAlive(ctx context.Context, address string, secure *tls.Config) bool {
	ctx, cancel := context.WithTimeout(ctx, aliveWithin)
	defer cancel()
	logout := soupbin.AppendPacket(nil, soupbin.LogoutRequest, nil)
	conn, hangUp, err := logIn(ctx, address, secure, logout, new(handshake.Patience))
	if err != nil {
		return false
	}
	defer hangUp()
	_, _ = conn.Read(make([]byte, 1))
	return ctx.Err() == nil
}
