package replica

import (
	"fmt"
	"slices"
	"testing"

	"exchange/rdmaio"
	"exchange/rdmaio/sim"
)

// A firewall drops the requests from replica 3 to the leader, while the leader's commits still
// reach replica 3.
func TestAMemberThatCannotReachTheLeader(t *testing.T) {
	for _, c := range []struct {
		records int
		// If leaderEnds is false, the leader does not end the stream. The member must then
		// detect the problem itself.
		leaderEnds bool
		closed     string
	}{
		{0, true, "the leader has ended"}, {3, true, "the leader has ended"},
		{0, false, "no leader for more than 6ms"}, {3, false, "no leader for more than 6ms"},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			w := openRelays(t, nil)
			if !c.leaderEnds {
				w.apps[1].r.cfg.StreamSilence *= 10
			}
			w.net.BlockRequests(3, 1)
			w.apps[3].due = c.records
			for range 12 {
				w.apps[2].due++
				w.run(w.cfg.Leaderless / 8)
			}
			if w.apps[3].r.streams.Open() {
				t.Fatal("replica 3 keeps its stream")
			}
			if c.leaderEnds && !slices.Equal(w.apps[1].ended, []string{"3: it cannot reach the leader"}) {
				t.Fatalf("the leader has not ended the stream: %q", w.apps[1].ended)
			}
			wantReasons(t, w.apps[3].closed, c.closed)
			w.net.HealAll()
			w.settle()
			w.wantOpen(1, 2)
		})
	}
}

// Replica 3 forwards its clients' commands to the leader through a stream. Its requests to replica
// 2 are blocked before replica 2 becomes the leader, so the new leader never hears from it. The new
// leader must still end the stream.
func TestANewLeaderEndsAStreamThatNeverReachesIt(t *testing.T) {
	w := openRelays(t, nil)
	w.net.BlockRequests(3, 2)
	w.until("replica 2 leads", func() bool {
		w.apps[1].r.HandOver(2)
		return w.leader() == 2
	})
	w.until("the stream ends", func() bool { return !w.apps[2].state.Streams[3].Open })
	wantReasons(t, w.apps[2].ended, "3: it cannot reach the leader")
	w.wantOpen(1, 2)
}

// Only the connection over which a member forwards its clients' commands to the leader fails, so
// the member still sees its leader. The member must close its stream anyway, because none of those
// commands is committed.
func TestAMemberWhoseRecordsAreNotDecided(t *testing.T) {
	w := openRelays(t, nil)
	leader := w.apps[1].r
	leader.cfg.StreamSilence *= 10
	w.apps[3].r.streams.rings.links[1].pair = lostWrites{w.apps[3].r.streams.rings.links[1].pair}
	w.send(1)
	w.run(w.cfg.Leaderless * 3 / 4)
	wantReasons(t, w.apps[3].closed)
	w.run(w.cfg.Leaderless / 2)
	wantReasons(t, w.apps[3].closed, "has committed no command of this replica for 6ms")
}

// The leader has had no WRITE from a member that was down. That silence must not end the stream
// that the member opens when it returns.
func TestAReturningMemberKeepsItsFirstStream(t *testing.T) {
	w := openRelays(t, nil)
	w.crash(3)
	w.run(2 * w.cfg.StreamSilence)
	w.start(3)
	w.settle()
	wantReasons(t, w.apps[1].ended, "3: it died")
	w.wantOpen(1, 2, 3)
}

// The failure detector leaves out the pauses of an overloaded leader. They must not delay the end
// of a frozen member's stream, on which cancel on disconnect depends.
func TestAnOverloadedLeaderEndsASilentStreamInTime(t *testing.T) {
	const turns = 24
	w := newRelays(t, 3, sim.Config{Seed: 7}, nil)
	w.cfg.SuspectAfter = SuspectNever
	w.start(1, 2, 3)
	w.settle()
	pause := 20 * w.cfg.HeartbeatInterval
	w.apps[1].r.cfg.StreamSilence = turns * pause
	w.paused[3] = true
	*w.apps[1].r.streams.rings.word(controlAt(3, wordBeat)) = 0 // Only the silence can end the stream.
	for range turns * 5 / 4 {
		w.step()
		w.net.RunUntil(w.net.Now() + int64(pause))
	}
	wantReasons(t, w.apps[1].ended, "3: it does not answer")
}

// lostWrites is a queue pair that is never ready, so no WRITE is posted on it.
type lostWrites struct{ rdmaio.QueuePair }

func (lostWrites) State() rdmaio.QPState { return rdmaio.StateInit }
