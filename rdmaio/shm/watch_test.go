//go:build linux && (amd64 || arm64)

package shm

import (
	"sync/atomic"
	"testing"
	"time"

	"exchange/rdmaio"
)

// notices is a Watch that passes its notifications on to channels.
type notices struct{ begun, died chan rdmaio.NodeID }

func (b notices) Begin()                  { b.begun <- 0 }
func (b notices) Died(peer rdmaio.NodeID) { b.died <- peer }

// awaitDeath waits until the watch is notified of a death, and fails if that takes long.
func (b notices) awaitDeath(t *testing.T, id rdmaio.NodeID) {
	t.Helper()
	select {
	case peer := <-b.died:
		if peer != id {
			t.Errorf("%d died, want %d", peer, id)
		}
	case <-time.After(time.Minute):
		t.Fatalf("not woken by the end of %d", id)
	}
}

// openWatched opens a Provider with a Watch, and returns when the watch thread for the peer has
// started.
func openWatched(t *testing.T, dir string, id, peer rdmaio.NodeID) notices {
	t.Helper()
	b := notices{make(chan rdmaio.NodeID, 4), make(chan rdmaio.NodeID, 4)}
	p, err := Open(Config{Dir: dir, Local: id, Peers: []rdmaio.NodeID{peer}, Incarnation: 1, Watch: b})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	select {
	case <-b.begun:
	case <-time.After(time.Minute):
		t.Fatalf("%d has not met %d: %v", id, peer, p.Problem(peer))
	}
	return b
}

// TestWatchIsWokenByADeath checks that the Watch is notified when a peer is killed, although
// nothing polls the Provider. It must not be notified when the peer is only stopped.
func TestWatchIsWokenByADeath(t *testing.T) {
	dir := t.TempDir()
	member := startChild(t, "member", dir, 2, 1, 1)
	watch := openWatched(t, dir, 1, 2)
	member.stop()
	time.Sleep(2 * watchInterval) // long enough for the watch thread's futex wait to time out
	select {
	case <-watch.died:
		t.Fatal("notified of a death while the process lived")
	default:
	}
	if err := member.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	watch.awaitDeath(t, 2)
}

// TestWatchesAreAllWoken checks that all watch threads are woken at a death. The dying process
// wakes only one thread, which must wake the others.
func TestWatchesAreAllWoken(t *testing.T) {
	dir := t.TempDir()
	p, err := Open(Config{Dir: dir, Local: 3, Peers: []rdmaio.NodeID{1, 2}, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	first, second := openWatched(t, dir, 1, 3), openWatched(t, dir, 2, 3)
	// Give both threads time to start waiting. A thread that is not waiting yet would notice the
	// death by itself, and the test would prove less.
	time.Sleep(watchInterval / 10)
	p.Close()
	first.awaitDeath(t, 3)
	second.awaitDeath(t, 3)
}

// TestSlowDeath simulates a dying process that is marked as dead in shared memory some time before
// its sockets close. In between, the goroutine that polls the Provider sees the death and releases
// the connection. The connection's descriptor must nevertheless stay open while the goroutine that
// dialed it still uses it.
func TestSlowDeath(t *testing.T) {
	dir := t.TempDir()
	owner := openEnd(t, dir, 1, 1, 2)
	next := func(kind rdmaio.EventKind) {
		var ev [1]rdmaio.AsyncEvent
		until(t, "there is an event", func() bool { return owner.PollAsync(ev[:]) == 1 && ev[0].Kind == kind })
	}
	for incarnation := uint64(1); incarnation <= 3; incarnation++ {
		dying := openEnd(t, dir, 2, incarnation, 1)
		until(t, "the pair is ready", func() bool {
			dying.pair.State()
			return owner.pair.State() == rdmaio.StateReady
		})
		next(rdmaio.PeerUp)
		link := owner.peers[2].link
		atomic.StoreUint32(&dying.life.word, ownerDied)
		next(rdmaio.PeerDown)
		time.Sleep(2 * afterDeath) // give the dialing goroutine time to wake up
		if link.dead.Load() {
			t.Fatal("the caller has polled a descriptor that it had closed")
		}
		dying.Close()
		if err := owner.pair.Reset(); err != nil {
			t.Fatal(err)
		}
	}
}
