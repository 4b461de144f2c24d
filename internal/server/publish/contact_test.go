package publish

import (
	"testing"
	"time"

	"exchange/internal/replicaapi"
)

// The time of the last applied entry shows whether the replica has contact with a majority. After a
// pause, entries alone do not show that the replica is up to date.
func TestContactWithAMajority(t *testing.T) {
	const second = int64(time.Second)
	var status *replicaapi.Status
	var now int64
	var caughtUp bool
	c := &contact{status: func() *replicaapi.Status { return status }, now: func() int64 { return now },
		catchUp: func() bool { return caughtUp }}
	for _, step := range []struct {
		what           string
		now, decidedAt int64 // in seconds; a decidedAt of -1 means that there is no status
		lag            uint64
		caughtUp, lost bool
	}{
		{"the replica starts", 100, -1, 0, false, false},
		{"nothing was applied yet", 110, 0, 0, false, false},
		{"nothing is ever applied", 114, 0, 0, true, true},
		{"it joins", 115, 115, 0, true, false},
		{"a quiet market", 117, 116, 0, false, false},
		{"it is cut off", 120, 116, 0, true, true},
		{"it is back", 121, 121, 0, true, false},
		{"it wakes from a freeze, and applies old entries", 130, 130, 0, false, true},
		{"it is still behind", 134, 134, 9, false, true},
		{"it follows the log, but cannot ask the leader", 135, 135, 0, false, false},
	} {
		now, caughtUp, status = step.now*second, step.caughtUp, nil
		if step.decidedAt >= 0 {
			status = &replicaapi.Status{DecidedAt: step.decidedAt * second, LagEntries: step.lag}
		}
		c.check()
		if (c.lost() != nil) != step.lost {
			t.Errorf("%s: %v", step.what, c.lost())
		}
	}
}
