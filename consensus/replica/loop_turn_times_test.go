package replica

import "testing"

// The iterations (turns) of the replica's loop are counted by their duration. The longest iteration
// is reported for the rest of its period of turnWindow, and during the next period.
func TestTurnTimes(t *testing.T) {
	var times TurnTimes
	for _, turn := range []struct{ took, at, longest int64 }{
		{50_000, turnWindow, 50_000}, {1_000_000, turnWindow + 1, 1_000_000}, {1_000_001, turnWindow + 2, 1_000_001}, {200_000_000, 2*turnWindow - 1, 200_000_000},
		{300, 2 * turnWindow, 200_000_000}, {400, 3*turnWindow - 1, 200_000_000}, {350, 3 * turnWindow, 400},
	} {
		times.add(turn.took, turn.at)
		if got := times.recent().Longest; got != turn.longest {
			t.Errorf("after one of %d ns the longest is %d, want %d", turn.took, got, turn.longest)
		}
	}
	if want := [...]uint64{4, 0, 0, 1, 1, 0, 0, 1}; times.Counts != want || times.Sum != 50_000+2_000_001+200_000_000+1050 {
		t.Errorf("counted %v, %d ns", times.Counts, times.Sum)
	}
}
