package replica

import "exchange/internal/consensus/thread"

// TurnBounds are the upper bounds, in ns, of the histogram buckets in TurnTimes.Counts. One more
// bucket counts the longer iterations of the loop.
var TurnBounds = [...]int64{100_000, 250_000, 500_000, 1_000_000, 2_500_000, 10_000_000, 100_000_000}

// TurnTimes measures the duration of those iterations (turns) of the replica's loop that had work.
// A long turn delays new commands, and also the heartbeat that the other replicas watch.
type TurnTimes struct {
	Counts [len(TurnBounds) + 1]uint64 `json:"counts"`
	Sum    int64                       `json:"sum_ns"`
	// Longest is the longest recent iteration of the loop, usually of the last 10 to 20 seconds. On
	// a busy machine it includes time in which the loop's thread waited for a processor.
	// LongestAlone leaves out the long iterations in which the thread may have been preempted.
	Longest      int64 `json:"longest_ns"`
	LongestAlone int64 `json:"longest_alone_ns"`

	before, beforeAlone int64 // Longest and LongestAlone of the previous window
	since               int64 // when the current window began
	preempted           int64 // thread.Preempted at the end of the last iteration that took at least longTurn
}

const (
	turnWindow = int64(10e9)
	// longTurn is the duration of a loop iteration from which TurnTimes.add checks whether the
	// thread was preempted. The check costs a system call.
	longTurn = int64(200_000)
)

// add records an iteration of the loop. The parameters are its duration and the time of its end, in
// ns.
func (t *TurnTimes) add(took, now int64) {
	class := 0
	for class < len(TurnBounds) && took > TurnBounds[class] {
		class++
	}
	t.Counts[class]++
	t.Sum += took
	if now-t.since >= turnWindow {
		t.before, t.beforeAlone = t.Longest, t.LongestAlone
		t.Longest, t.LongestAlone = 0, 0
		t.since = now
	}
	t.Longest = max(t.Longest, took)
	if took < longTurn {
		t.LongestAlone = max(t.LongestAlone, took)
		return
	}
	if n := thread.Preempted(); n == t.preempted {
		t.LongestAlone = max(t.LongestAlone, took)
	} else {
		t.preempted = n
	}
}

// recent returns the figures for Status. Their maxima cover the current and the previous measuring
// window (turnWindow).
func (t *TurnTimes) recent() TurnTimes {
	r := *t
	r.Longest, r.LongestAlone = max(r.Longest, r.before), max(r.LongestAlone, r.beforeAlone)
	return r
}
