package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/testnet"
)

var journalPolicies = []string{DurabilityMemory, DurabilityOneDisk, DurabilityDisk}

// newWatched returns a cluster in which replica 1 leads, and whose heartbeat suits gated.pass.
func newWatched(t *testing.T, policy string) *gated {
	w := newGated(t, Config{Durability: policy, HeartbeatInterval: 5 * time.Millisecond})
	w.pass(time.Second)
	w.wantLeader(1)
	return w
}

// pass advances the simulation like gated.run, but in long steps.
func (w *gated) pass(d time.Duration) {
	const step = 500 * time.Microsecond
	for range d / step {
		w.run(0)
		w.net.RunUntil(w.net.Now() + int64(step-10*time.Microsecond))
	}
}

// tick submits one command in each of the given seconds, as the leader of a quiet market does.
func (w *gated) tick(seconds int) {
	for range seconds {
		w.submit("tick")
		w.pass(time.Second)
	}
}

func (w *gated) wantLeader(want int) {
	w.t.Helper()
	if id, _ := w.leader(); id != want {
		w.t.Fatalf("replica %d leads, want %d", id, want)
	}
}

func (w *gated) wantHung(want ...int) {
	w.t.Helper()
	for id := 1; id <= 3; id++ {
		if s := w.status(id); (s.DiskHung > 0) != slices.Contains(want, id) {
			w.t.Fatalf("the disks of %v hang, but replica %d has %+v", want, id, s)
		}
	}
}

// Each replica reports its hung disk until the disk continues. A leader with a hung disk hands over
// to a replica with a working disk, if the working disks can meet the policy.
func TestHungDisks(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	for _, c := range []struct {
		policies      []string
		hung, working []int
		leader        int
		held          bool
	}{
		{journalPolicies, []int{3}, []int{1, 2}, 1, false},
		{journalPolicies, []int{1}, []int{2, 3}, 2, false},
		{journalPolicies[:2], []int{1, 2}, []int{3}, 3, false},
		{journalPolicies[2:], []int{1, 2}, []int{3}, 1, true},
		{journalPolicies[2:], []int{2, 3}, []int{1}, 1, true},
		{journalPolicies, []int{1, 2, 3}, nil, 1, true},
	} {
		for _, policy := range c.policies {
			t.Run(fmt.Sprint(policy, c.hung), func(t *testing.T) {
				w := newWatched(t, policy)
				w.disks = c.working
				w.tick(4)
				w.wantHung()
				w.wantLeader(1)
				w.tick(2)
				w.wantHung(c.hung...)
				w.wantLeader(c.leader)
				if s := w.status(c.leader); (s.HeldFor > 3*time.Second) != c.held {
					t.Errorf("want held output: %v; the leader has %+v", c.held, s)
				}
				w.disks = []int{1, 2, 3}
				w.tick(1)
				w.wantHung()
				w.wantLeader(c.leader)
				if s := w.status(c.leader); s.HeldFor != 0 {
					t.Errorf("after the thaw the leader has %+v", s)
				}
				w.equal(7)
			})
		}
	}
}

// A disk that needs two seconds for each sync is slow, and does not hang. Nor does an idle disk.
func TestASlowDiskDoesNotHang(t *testing.T) {
	for _, policy := range journalPolicies {
		w := newWatched(t, policy)
		w.disks = []int{2, 3}
		w.pass(hungAfter + time.Second)
		for range 4 {
			w.tick(2)
			w.wantHung()
			w.wantLeader(1)
			w.journals[1].stored = w.journals[1].last - 1 // an entry always waits
		}
	}
}

// A leader hands over while its journal's buffer still has room, so that no client waits for it.
func TestALeaderHandsOverWithAHalfFullBuffer(t *testing.T) {
	for _, policy := range journalPolicies {
		w := newWatched(t, policy)
		w.journals[1].room, w.disks = 4, []int{2, 3}
		w.tick(1)
		w.wantLeader(1)
		w.tick(1)
		w.wantLeader(2)
		w.equal(2)
	}
}

// If no disk works, a change of leader helps nobody.
func TestFullJournalsDoNotPassTheLeadAround(t *testing.T) {
	w := newWatched(t, DurabilityDisk)
	w.disks = nil
	for _, j := range w.journals[1:] {
		j.room = 1
	}
	w.tick(4)
	w.wantLeader(1)
}

// A process that was paused during a sync does not blame its disk for the pause.
func TestAPauseIsNoHungDisk(t *testing.T) {
	w := newWatched(t, DurabilityMemory)
	w.disks = nil
	w.tick(1)
	w.services[1].replica.watchDisk(w.net.Now() + int64(time.Minute))
	w.wantHung()
}

// While the disk of replica 3 hangs, the other two are needed. Only replica 3 may give up its vote.
func TestAChangeOfMembersNeedsEnoughWorkingDisks(t *testing.T) {
	w := newWatched(t, DurabilityDisk)
	w.tick(1)
	w.disks = []int{1, 2}
	w.tick(1)
	if err := w.services[1].replica.StepChange(Change{Kind: DemoteMember, Member: Member{ID: 2}}); !errors.Is(err, ErrPending) {
		t.Errorf("demote 2 beside a slow disk: %v", err)
	}
	w.tick(5)
	for id, refused := range map[int]bool{2: true, 3: false} {
		_, _, err := w.services[1].replica.planStep(Change{Kind: DemoteMember, Member: Member{ID: id}})
		if hung := err != nil && strings.Contains(err.Error(), "disk of replica 3"); hung != refused {
			t.Errorf("demote %d: %v", id, err)
		}
	}
}
