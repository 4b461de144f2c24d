package replica

import (
	"testing"
	"time"

	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// releasingRelay is a relay that holds back its output until the durability policy is met.
type releasingRelay struct{ *relay }

func (releasingRelay) Released(uint64) {}

// slowDisk syncs a testJournal as the journal's writer does: one group of records at a time, and an
// unhurried record only together with the next one.
type slowDisk struct {
	*testJournal
	syncing uint64 // the last record of the sync in progress
	doneAt  int64
}

func (d *slowDisk) work(now int64, syncTime time.Duration) {
	if d.syncing > d.stored && now >= d.doneAt {
		d.stored = d.syncing
	}
	waitsForNext := d.last == d.stored+1 && d.last == d.unhurried
	if d.syncing == d.stored && d.last > d.stored && !waitsForNext {
		d.syncing, d.doneAt = d.last, now+int64(syncTime)
	}
}

// The leader stalls while the clients of both followers have a command on its way. From the moment
// at which the voters suspect it, the new leader's own clients wait for one sync and three and a
// half round trips: half a trip for the suspicions, one for the election, one for the first entry,
// and one for the commands. The other follower's clients wait half a trip longer.
func TestTheCostOfAChangeOfLeader(t *testing.T) {
	const (
		oneWay   = 100 * time.Microsecond
		syncTime = 40 * oneWay // longer than all trips together, so that the two can be told apart
	)
	w := newRelays(t, 3, sim.Config{}, nil)
	w.net = sim.New(sim.Config{RetryTime: int64(time.Second)})
	w.cfg.HeartbeatInterval, w.cfg.SuspectAfter = 2*time.Millisecond, 5*time.Millisecond
	w.cfg.StreamSilence, w.cfg.Leaderless = time.Hour, time.Hour
	w.cfg.Durability, w.cfg.Journal = DurabilityDisk, "unused"
	var disks [4]slowDisk
	for id := 1; id <= 3; id++ {
		a := &relay{id: id, longest: 100, fail: func(err error) { t.Fatal(err) }}
		cfg := w.cfg
		cfg.ID = id
		if err := cfg.completeDurability(); err != nil {
			t.Fatal(err)
		}
		disks[id].testJournal = &testJournal{t: t, room: 1000}
		a.r = newReplica(cfg, releasingRelay{a})
		a.r.start.number, a.r.provider, a.r.embedded = 1, w.net.Provider(rdmaio.NodeID(id), 1), true
		a.r.gate.journal = disks[id].testJournal
		if err := a.r.join(); err != nil {
			t.Fatal(err)
		}
		w.apps[id] = a
	}
	until := func(what string, is func() bool) int64 {
		w.until(what, func() bool {
			for id := 1; id <= 3; id++ {
				disks[id].work(w.net.Now(), syncTime)
			}
			return is()
		})
		return w.net.Now()
	}
	answered := func(id int) bool {
		a := w.apps[id]
		return a.settled() && a.r.gate.released >= a.r.applied.Index
	}
	until("all streams are open", func() bool { return answered(1) && answered(2) && answered(3) })
	for from := range rdmaio.NodeID(3) {
		for to := range rdmaio.NodeID(3) {
			w.net.SetDelay(from+1, to+1, int64(oneWay))
		}
	}
	w.send(1)
	until("the first commands are answered", func() bool { return answered(1) && answered(2) && answered(3) })

	w.paused[1] = true
	w.send(1)
	stalled := until("2 knows that the majority suspects 1", w.apps[2].r.node.Standing) - int64(oneWay)
	for _, c := range []struct{ id, ways int }{{2, 7}, {3, 8}} {
		took := time.Duration(until("the command is answered", func() bool { return answered(c.id) }) - stalled)
		if syncs, ways := int(took/syncTime), int((took%syncTime+oneWay/2)/oneWay); syncs != 1 || ways > c.ways {
			t.Errorf("a client of replica %d waited for %d syncs and %d one-way trips, want 1 and %d", c.id, syncs, ways, c.ways)
		}
	}
}
