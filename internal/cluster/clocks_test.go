package cluster

import (
	"math"
	"testing"

	"exchange/internal/replicaapi"
)

func TestASlowAnswerDoesNotShiftAClock(t *testing.T) {
	// Each reading has the time of the request, the replica's answer, and the answer's arrival.
	readings := [][3]int64{{1000, 1900, 2000}, {3000, 3004, 3010}, {4000, 4005, 9000}}
	for ahead, want := range map[int64]int64{0: 0, 1e12: -1e12 + 1, -700: 701} {
		bounds := offsetBounds{math.MinInt64, math.MaxInt64}
		for _, r := range readings {
			bounds.narrow(r[0], &replicaapi.Status{MonoNow: r[1] + ahead, Heard: r[2]})
		}
		if got := bounds.estimate(); got != want {
			t.Errorf("a clock that is %d ahead has the offset %d, want %d", ahead, got, want)
		}
	}
}
