package replica

import (
	"testing"
	"time"

	"exchange/consensus"
	"exchange/internal/waitset"
)

// timed is an application whose timers allow a sleep of a given length.
type timed struct {
	Application
	sleep time.Duration
}

func (a timed) WaitIn(*waitset.Set) (time.Duration, error) { return a.sleep, nil }
func (timed) Polls() bool                                  { return false }

// Goroutines answer in place of a follower's loop at once only if clients would otherwise wait.
func TestWhenGoroutinesStandInForAFollower(t *testing.T) {
	for _, c := range []struct {
		policy   policy
		election bool
		want     time.Duration
	}{
		{policyDisk, false, consensus.DefaultHeartbeatInterval},
		{policyDisk, true, 0},
		{policyMemory, false, 0},
	} {
		r := newReplica(Config{}, timed{})
		r.node, r.gate.policy = new(consensus.Node), c.policy
		if c.election {
			r.electionUntil = electionFor
		}
		if got := r.standInAfter(); got != c.want {
			t.Errorf("%+v: the interval is %v", c, got)
		}
	}
}

// A loop over TCP must not sleep through the timers that its settings and its application ask for.
func TestSleepsOverTCPFollowTheTimers(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct{ heartbeat, application, idle, busy time.Duration }{
		{0, time.Hour, 10 * ms, ms},
		{2 * ms, time.Hour, 4 * ms, ms},
		{0, ms / 2, ms / 2, ms / 2},
	} {
		r := newReplica(Config{HeartbeatInterval: c.heartbeat}, timed{sleep: c.application})
		r.set, r.node, r.now = new(waitset.Set), new(consensus.Node), int64(time.Hour)
		if err := r.shareWait(); err != nil {
			t.Fatal(err)
		}
		if idle, busy := r.longestSleep(false, 0), r.longestSleep(false, r.now); idle != c.idle || busy != c.busy {
			t.Errorf("%+v: it sleeps for %v when idle, and for %v after work", c, idle, busy)
		}
	}
}
