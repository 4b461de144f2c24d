package tcp

import (
	"crypto/tls"
	"testing"
	"time"

	"exchange/internal/rdmaiotest"
	"exchange/internal/waitset"
	"exchange/rdmaio"
)

// inSet is a Provider whose sockets are in a waitset.Set. Each poll first waits in that Set.
type inSet struct {
	*Provider
	set *waitset.Set
}

type queueInSet struct {
	rdmaio.CompletionQueue
	of inSet
}

func openInSet(t testing.TB, c Config) inSet {
	set, err := waitset.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(set.Close)
	p := open(t, c)
	p.ServeFrom(set)
	return inSet{p, set}
}

func (p inSet) PollAsync(dst []rdmaio.AsyncEvent) int {
	p.set.Wait(0, time.Millisecond)
	return p.Provider.PollAsync(dst)
}

func (p inSet) CreateCQ(depth int) (rdmaio.CompletionQueue, error) {
	cq, err := p.Provider.CreateCQ(depth)
	return queueInSet{cq, p}, err
}

func (p inSet) Connect(peer rdmaio.NodeID, pd rdmaio.PD, cq rdmaio.CompletionQueue) (rdmaio.QueuePair, error) {
	inner, _ := cq.(queueInSet)
	return p.Provider.Connect(peer, pd, inner.CompletionQueue)
}

func (q queueInSet) Poll(dst []rdmaio.Completion) int {
	q.of.set.Wait(0, time.Millisecond)
	return q.CompletionQueue.Poll(dst)
}

// TestContractInASet runs the contract suite on Providers whose owner loops serve the sockets. The
// suite often polls only the writer, so the owner's goroutines have to stand in too.
func TestContractInASet(t *testing.T) {
	a := newAuthority(t)
	for name, secure := range map[string]func(rdmaio.NodeID) *tls.Config{
		"plain": func(rdmaio.NodeID) *tls.Config { return nil },
		"TLS":   func(id rdmaio.NodeID) *tls.Config { return a.config(t, MemberName(id, "test"), a) },
	} {
		t.Run(name, func(t *testing.T) {
			rdmaiotest.Run(t, fabricOf(func(t testing.TB, c Config) rdmaio.Provider {
				c.TLS = secure(c.Local)
				return openInSet(t, c)
			}))
		})
	}
}

// sidesInSets returns a writer and an owner whose sockets are in Sets. The writer may write.
func sidesInSets(t *testing.T) (w, o *side) {
	at := freeAddresses(t, 2)
	var sides [2]*side
	for i := range sides {
		id := rdmaio.NodeID(i + 1)
		c := Config{Cluster: "test", Local: id, Incarnation: 1, Listen: at[id], Peers: at, Unreachable: testTimeout}
		var err error
		sides[i], err = sideOf(openInSet(t, c).Provider)
		if err != nil {
			t.Fatal(err)
		}
	}
	w, o = sides[0], sides[1]
	until(t, "the pairs are ready", func() bool { return w.ready(2) && o.ready(1) })
	if err := o.pairs[1].ModifyAccess(rdmaio.RemoteWrite); err != nil {
		t.Fatal(err)
	}
	return w, o
}

// sleepUntil sleeps in the side's Set for as long as it takes. A lost wake-up ends the test by its
// timeout.
func (s *side) sleepUntil(ok func() bool) {
	for s.set.Begin(); !ok(); s.set.Begin() {
		s.set.Wait(time.Hour, time.Hour)
	}
}

// TestAWriteWakesTheOwnerAndItsResponseTheWriter uses a WRITE that is longer than the buffers, so
// the writer is also woken when its socket has room again.
func TestAWriteWakesTheOwnerAndItsResponseTheWriter(t *testing.T) {
	w, o := sidesInSets(t)
	const writes = 32
	written := make(chan struct{})
	go func() {
		defer close(written)
		o.sleepUntil(func() bool { return o.snapshot()[0] != 0 })
	}()
	for range writes {
		w.post(t, 2, 0, w.local)
	}
	w.post(t, 2, 0, []byte{1})
	var c [writes + 1]rdmaio.Completion
	done := 0
	w.sleepUntil(func() bool {
		done += w.cq.Poll(c[done:])
		return done == len(c)
	})
	<-written
	if c[writes].Status != rdmaio.Success {
		t.Errorf("status %d", c[writes].Status)
	}
}

// TestPeersAreAnsweredWhileTheLoopIsBusy lets the owner's loop wait once, and never again.
func TestPeersAreAnsweredWhileTheLoopIsBusy(t *testing.T) {
	w, o := sidesInSets(t)
	for round := range byte(20) {
		o.set.Wait(0, time.Millisecond)
		w.post(t, 2, 0, []byte{round})
		var c [1]rdmaio.Completion
		w.sleepUntil(func() bool { return w.cq.Poll(c[:]) == 1 })
		if c[0].Status != rdmaio.Success || o.snapshot()[0] != uint64(round) {
			t.Fatalf("round %d: status %d, memory %d", round, c[0].Status, o.snapshot()[0])
		}
	}
}
