package distance

import (
	"testing"
	"time"
)

func TestAFarPeerMayBeSilentForLonger(t *testing.T) {
	const ms = time.Millisecond
	wanted := map[time.Duration]time.Duration{0: 0, ms: 0, 10 * ms: 1080 * ms, 100 * ms: 1800 * ms, time.Hour: 5000 * ms}
	for trip, want := range wanted {
		if got := allowance(trip); got != want {
			t.Errorf("with a round trip of %v: %v more, want %v", trip, got, want)
		}
	}
}
