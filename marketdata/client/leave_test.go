package client

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"exchange/marketdata"
	"exchange/marketdata/feed"
)

// freezer stands before a replica's port. While it is locked, it is like a frozen process: new
// connections succeed, and no byte passes.
type freezer struct {
	sync.RWMutex
	address string
}

type frozenWriter struct {
	net.Conn
	f *freezer
}

func (w frozenWriter) Write(b []byte) (int, error) {
	w.f.await()
	return w.Conn.Write(b)
}

func (f *freezer) await() {
	f.RLock()
	defer f.RUnlock()
}

func newFreezer(t *testing.T, to string) *freezer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	f := &freezer{address: l.Addr().String()}
	pass := func(from, to net.Conn) {
		_, _ = io.Copy(frozenWriter{to, f}, struct{ io.Reader }{from})
		f.await()
		to.Close()
	}
	go func() {
		for {
			front, err := l.Accept()
			if err != nil {
				return
			}
			back, err := net.Dial("tcp", to)
			if err != nil {
				front.Close()
				continue
			}
			go pass(front, back)
			go pass(back, front)
		}
	}()
	return f
}

// subscription follows the feed of three replicas, which a test can freeze.
type subscription struct {
	t        *testing.T
	replicas []*replica
	freezers []*freezer
	got      chan uint64
	at       atomic.Int32 // the index of the replica that has accepted the last login
	moves    atomic.Int32
}

func newSubscription(t *testing.T) *subscription {
	s := &subscription{t: t, got: make(chan uint64, 1000)}
	for range 3 {
		r := newReplica(t, marketdata.ServerConfig{Username: "alice", Password: "secret"})
		s.replicas, s.freezers = append(s.replicas, r), append(s.freezers, newFreezer(t, r.address))
	}
	return s
}

// run starts the Soup. Only a witness may end one of its connections.
func (s *subscription) run(handle func()) {
	soup := &Soup{Username: "alice", Password: "secret"}
	index := map[string]int32{}
	for i, f := range s.freezers {
		soup.Addresses, index[f.address] = append(soup.Addresses, f.address), int32(i)
	}
	soup.Notice = func(n Notice) {
		switch {
		case n.Kind == Connected:
			s.at.Store(index[n.Address])
		case errors.As(n.Err, new(behindError)):
			s.moves.Add(1)
		default:
			s.t.Errorf("%s was left with %v", n.Address, n.Err)
		}
	}
	var running sync.WaitGroup
	running.Go(func() {
		_ = soup.Run(s.t.Context(), func(number uint64, _ []byte) error {
			handle()
			s.got <- number
			return nil
		})
	})
	s.t.Cleanup(running.Wait)
}

func (s *subscription) publish(number uint64) {
	for _, r := range s.replicas {
		r.publish(number)
	}
}

func (s *subscription) expect(from, to uint64) {
	s.t.Helper()
	for want := from; want <= to; want++ {
		select {
		case got := <-s.got:
			if got != want {
				s.t.Fatalf("got message %d, want %d", got, want)
			}
		case <-time.After(patience):
			s.t.Fatalf("message %d does not come", want)
		}
	}
}

// The first replica is frozen before the login. Then each replica is frozen while it serves, in a
// quiet or a busy market, and continues with messages that the Soup already has.
func TestFrozenReplicasAreLeft(t *testing.T) {
	t.Parallel()
	s := newSubscription(t)
	s.publish(5)
	s.freezers[0].Lock()
	s.run(func() {})
	s.expect(1, 5)
	s.freezers[0].Unlock()
	for round := uint64(1); round <= 6; round++ {
		time.Sleep(time.Duration(round%2) * 5 * lookInterval)
		frozen := s.freezers[s.at.Load()]
		frozen.Lock()
		s.publish(5*round + 5)
		s.expect(5*round+1, 5*round+5)
		frozen.Unlock()
	}
}

// No other replica has a message that the Soup waits for: all stall, or the handler is still busy.
func TestAStallOfAllOrASlowHandlerMovesNobody(t *testing.T) {
	t.Parallel()
	s := newSubscription(t)
	entered, mayReturn := make(chan bool, 10), make(chan bool)
	stays := func(while string) {
		moves := s.moves.Load()
		time.Sleep(10 * aliveWithin)
		if s.moves.Load() != moves {
			t.Error("the Soup has moved while", while)
		}
	}
	s.publish(1)
	s.run(func() {
		entered <- true
		<-mayReturn
	})
	<-entered
	mayReturn <- true
	s.expect(1, 1)
	for _, f := range s.freezers {
		f.Lock()
	}
	stays("all replicas stalled")
	for _, f := range s.freezers {
		f.Unlock()
	}
	s.publish(2)
	<-entered
	s.publish(3)
	stays("its handler was busy")
	close(mayReturn)
	s.expect(2, 3)
}

func TestASnapshotLeavesAFrozenReplica(t *testing.T) {
	t.Parallel()
	v := openVenue(t, 2, 1<<24)
	v.publish(100)
	frozen := newFreezer(t, v.snapshots[0])
	frozen.Lock()
	defer frozen.Unlock()
	s := Snapshot{Addresses: []string{frozen.address, v.snapshots[1]}, Notice: func(n Notice) {
		if n.Kind == Disconnected && !errors.As(n.Err, new(behindError)) {
			t.Errorf("%s was left with %v", n.Address, n.Err)
		}
	}}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if taken, err := s.Take(ctx); err != nil || taken.Address != v.snapshots[1] {
		t.Errorf("got %+v and %v", taken, err)
	}
}

func TestAFrozenReplicaDoesNotDelayTheNextSession(t *testing.T) {
	t.Parallel()
	r := newReplica(t, marketdata.ServerConfig{})
	r.publish(1)
	frozen := newFreezer(t, r.address)
	frozen.Lock()
	defer frozen.Unlock()
	// Asked one after another, these addresses would take longer than the test waits.
	s := Soup{Addresses: append(slices.Repeat([]string{frozen.address}, int(patience/loginTimeout)), r.address)}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	ended := course{session: feed.Session{ID: session(t, "DAY0000")}}
	if next, err := s.awaitSessionAfter(ctx, ended); err != nil || next.ID != session(t, "DAY0001") {
		t.Errorf("got %v and %v", next, err)
	}
}
