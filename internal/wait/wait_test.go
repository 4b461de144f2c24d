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
