package replica

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/names"
	"exchange/internal/testnet"
)

// laggingRelay is the test application relay, changed so that a follower may copy its live state.
// Such a copy lasts until it is abandoned, or until the field quick is set.
type laggingRelay struct {
	heldRelay
	extension
	clients, readers, quick atomic.Bool
	copies, rebuilds        atomic.Int32 // how many copies of each kind have begun
	stop                    func()
}

func (a *laggingRelay) HasClients() bool { return a.clients.Load() }
func (a *laggingRelay) MayLag() bool     { return !a.readers.Load() }

func (a *laggingRelay) State(string) (State, error) {
	return &laggingCopy{heldCopy{relayCopy{&a.relay, a.state}, &a.heldRelay}, a}, nil
}

type laggingCopy struct {
	heldCopy
	lagging *laggingRelay
}

func (c *laggingCopy) CopyUnless(stop func() bool) bool {
	c.lagging.copies.Add(1)
	for !c.lagging.quick.Load() {
		if stop() {
			return false
		}
		time.Sleep(time.Millisecond)
	}
	return true
}

func (c *laggingCopy) Rebuild() Rebuilt {
	c.lagging.rebuilds.Add(1)
	return c.heldCopy.Rebuild()
}

// laggingTrio runs three replicas of laggingRelay in one process.
type laggingTrio struct {
	t                       *testing.T
	wait                    func(what string, is func() bool)
	leader, follower, other *laggingRelay
}

func newLaggingTrio(t *testing.T) *laggingTrio {
	t.Parallel()
	c := &laggingTrio{t: t, wait: (&trio{t: t}).wait}
	var members []Member
	for id := 1; id <= 3; id++ {
		members = append(members,
			Member{ID: id, Replication: testnet.Address(t, "127.0.0.1"), State: testnet.Address(t, "127.0.0.1")})
	}
	var all []*laggingRelay
	for _, m := range members {
		all = append(all, c.start(m, members))
	}
	c.wait("a leader, and two followers that nobody waits for", func() bool {
		for i, a := range all {
			c.leader, c.follower, c.other = a, all[(i+1)%3], all[(i+2)%3]
			if a.r.Status().Current && c.follower.mayCopyLive() && c.other.mayCopyLive() {
				return true
			}
		}
		return false
	})
	return c
}

func (a *laggingRelay) mayCopyLive() (may bool) {
	a.r.Do(func() { may = a.r.rebuilds() })
	return may && a.r.storage.mayCopyLive()
}

func (c *laggingTrio) start(m Member, members []Member) *laggingRelay {
	a := new(laggingRelay)
	a.id, a.fail = m.ID, func(err error) { c.t.Error(err) }
	// The timeouts are long, so that a loaded host causes no election.
	r, err := Open(Config{Cluster: "lagging", ID: m.ID, Members: members, Dir: c.t.TempDir(), Journal: c.t.TempDir(),
		Durability: DurabilityDisk, Provider: Provider{Name: "tcp"}, SuspectAfter: time.Hour,
		HeartbeatInterval: 500 * time.Millisecond, StreamSilence: time.Hour, Leaderless: time.Hour}, a)
	if err != nil {
		c.t.Fatal(err)
	}
	a.r = r
	keepAskingToFound(r)
	l, err := names.Listen(m.State)
	if err != nil {
		c.t.Fatal(err)
	}
	server := &http.Server{Handler: r.Handler()}
	go func() { _ = server.Serve(l) }()
	go func() { _ = r.Run() }()
	a.stop = func() {
		r.Stop()
		<-r.Stopped()
		_ = server.Close()
	}
	c.t.Cleanup(a.stop)
	return a
}

// send sends records at a replica, and waits until they are applied there and durable.
func (c *laggingTrio) send(a *laggingRelay) {
	c.t.Helper()
	a.r.Do(func() { a.due = 100 })
	c.wait("the records are acknowledged", func() (is bool) {
		a.r.Do(func() { is = a.settled() && a.r.gate.released >= a.r.applied.Index })
		return is
	})
}

func (c *laggingTrio) beginCopy(a *laggingRelay) {
	c.t.Helper()
	a.r.storage.due.Store(true)
	c.wait("a copy of the live state", func() bool { return a.copies.Load() == 1 })
}

// wantSnapshot waits for the snapshot that is due, and checks how the replica has made it.
func (c *laggingTrio) wantSnapshot(a *laggingRelay, copies, rebuilds int32) {
	c.t.Helper()
	c.wait("a snapshot", func() bool { return !a.r.storage.due.Load() })
	at := a.r.storage.journal.Snapshots()[0].At.Index
	if at == 0 || a.copies.Load() != copies || a.rebuilds.Load() != rebuilds {
		c.t.Errorf("a snapshot at entry %d after %d copies and %d rebuilds, want %d and %d",
			at, a.copies.Load(), a.rebuilds.Load(), copies, rebuilds)
	}
}

func TestAFollowerThatNobodyWaitsForBuildsNoSecondState(t *testing.T) {
	c := newLaggingTrio(t)
	c.send(c.leader)
	c.beginCopy(c.follower)
	c.follower.quick.Store(true)
	c.wantSnapshot(c.follower, 1, 0)
}

func TestAFollowerThatIsNeededDoesNotCopyItsLiveState(t *testing.T) {
	for about, need := range map[string]func(*laggingTrio){
		"a client": func(c *laggingTrio) { c.follower.clients.Store(true) },
		"a reader": func(c *laggingTrio) { c.follower.readers.Store(true) },
		"the other follower is down": func(c *laggingTrio) {
			c.other.stop()
			s := c.follower.r.storage
			c.wait("its silence", func() bool { return !c.follower.r.awaited(new(note)) && !s.mayCopyLive() })
		},
	} {
		t.Run(about, func(t *testing.T) {
			c := newLaggingTrio(t)
			need(c)
			c.follower.r.storage.due.Store(true)
			c.wantSnapshot(c.follower, 0, 1)
		})
	}
}

func TestAFollowerAbandonsItsLiveCopyForWhoeverWaits(t *testing.T) {
	for about, need := range map[string]func(*laggingTrio){
		"a client":            func(c *laggingTrio) { c.follower.clients.Store(true) },
		"a reader":            func(c *laggingTrio) { c.follower.readers.Store(true) },
		"a forwarded command": func(c *laggingTrio) { c.send(c.follower) },
		"a long backlog": func(c *laggingTrio) {
			c.follower.r.Do(func() { c.follower.r.gate.aside.bytes += liveBacklog })
		},
		"the other follower fails": func(c *laggingTrio) {
			c.other.stop()
			c.send(c.leader)
		},
	} {
		t.Run(about, func(t *testing.T) {
			c := newLaggingTrio(t)
			c.beginCopy(c.follower)
			need(c)
			c.wantSnapshot(c.follower, 1, 1)
		})
	}
}

// Neither follower writes its journal while it copies, and an acknowledgement needs one of them.
func TestTwoLiveCopiesAtOnceDoNotStopAcknowledgements(t *testing.T) {
	c := newLaggingTrio(t)
	c.beginCopy(c.follower)
	c.beginCopy(c.other)
	c.send(c.leader)
	c.wait("a second state", func() bool { return c.follower.rebuilds.Load()+c.other.rebuilds.Load() > 0 })
}

func TestALiveCopyDoesNotStopAFailover(t *testing.T) {
	c := newLaggingTrio(t)
	c.beginCopy(c.follower)
	c.leader.stop()
	c.send(c.other)
}

func TestAFollowerAbandonsItsLiveCopyToLead(t *testing.T) {
	c := newLaggingTrio(t)
	c.beginCopy(c.follower)
	c.wait("it leads", func() bool {
		c.leader.r.Do(func() { c.leader.r.HandOver(c.follower.id) })
		return c.follower.r.Status().Current
	})
	c.send(c.follower)
}
