package wait

import (
	"context"
	"testing"
	"time"
)

func TestWaitsEndWithTheirContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	checks := 0
	if !Until(ctx, func() bool {
		checks++
		return checks == 3
	}) || Sleep(ctx, 0) != nil {
		t.Errorf("gave up after %d checks, while the context lasts", checks)
	}
	cancel()
	if Until(ctx, func() bool { return false }) || Sleep(ctx, time.Hour) != context.Canceled {
		t.Error("the end of the context is not reported")
	}
}

func TestTicksOfDifferentTasksCoincide(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range [][3]time.Duration{{0, 20 * ms, 20 * ms}, {83 * ms, 20 * ms, 100 * ms}, {61 * ms, 50 * ms, 100 * ms}} {
		if due := c[0] + untilTick(c[0], c[1]); due != c[2] {
			t.Errorf("at %v, a tick every %v is due at %v", c[0], c[1], due)
		}
	}
}
