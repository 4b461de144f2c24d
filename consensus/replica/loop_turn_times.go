package replica

import "exchange/consensus/replica/thread"

// TurnBounds are the upper bounds, in ns, of the classes in which turns of the loop are counted; a
// last class has the longer ones.
var TurnBounds = [...]int64{100_000, 250_000, 500_000, 1_000_000, 2_500_000, 10_000_000, 100_000_000}

// TurnTimes says how long turns of the loop took that had something to do. Nothing else happens
// during a turn: whoever sends a command waits for its end, and the other replicas for a sign of
// life.
type TurnTimes struct {
	Counts [len(TurnBounds) + 1]uint64 `json:"counts"`
	Sum    int64                       `json:"sum_ns"`
	// Longest is that of the last 10 to 20 seconds. On a busy machine it includes the time in which
	// the loop's thread waited for a processor; LongestAlone is that of turns in which it did not.
	Longest      int64 `json:"longest_ns"`
	LongestAlone int64 `json:"longest_alone_ns"`

	before, beforeAlone int64 // the same of the window before
	since               int64 // when the present one began
	preempted           int64 // how often the thread had been when a long turn ended last
}

const (
	turnWindow = int64(10e9)
	// longTurn is from when on it is asked whether a turn was interrupted, which is a system call.
	longTurn = int64(200_000)
)

// add counts a turn that ended at now.
func (t *TurnTimes) add(took, now int64) {
	class := 0
	for class < len(TurnBounds) && took > TurnBounds[class] {
		class++
	}
	t.Counts[class]++
	t.Sum += took
	if now-t.since >= turnWindow {
		t.before, t.beforeAlone, t.Longest, t.LongestAlone, t.since = t.Longest, t.LongestAlone, 0, 0, now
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

// recent gives what a status says.
func (t *TurnTimes) recent() TurnTimes {
	r := *t
	r.Longest, r.LongestAlone = max(r.Longest, r.before), max(r.LongestAlone, r.beforeAlone)
	return r
}
