package rate

import "testing"

func TestLimiter(t *testing.T) {
	const ms = second / 1000
	var l Limiter
	for i, step := range []struct {
		now           int64
		n             int
		taken, rested bool
	}{
		{0, 2, true, false},
		{0, 2, false, false}, // one is left of the burst
		{0, 1, true, false},
		{99 * ms, 1, false, false},
		{100 * ms, 1, true, false}, // refusals have cost nothing
		{399 * ms, 4, false, false},
		{400 * ms, 4, false, true},
		{9000 * ms, 3, true, false}, // no more than the burst is saved up
		{9000 * ms, 1, false, false},
	} {
		if taken := l.Take(step.now, step.n, 10, 3); taken != step.taken || l.Rested(step.now) != step.rested {
			t.Errorf("step %d: taken %v, rested %v", i, taken, l.Rested(step.now))
		}
	}
	if !l.Take(0, 1000, 0, 0) {
		t.Error("without a rate something is refused")
	}
	l = (Limiter{})
	if !l.Take(0, 1, 10, 0) || l.Take(0, 1, 10, 0) {
		t.Error("a burst of 0 is not one of 1")
	}
}
