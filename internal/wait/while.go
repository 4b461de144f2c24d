package wait

import (
	"context"
	"time"
)

// While returns a context that ends with the given cause once a condition has been false for the
// time grace. A goroutine checks the condition after each period, until the caller calls stop.
func While(period, grace time.Duration, cause error, holds func() bool) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(context.Background())
	go func() {
		var failedAt time.Time
		for Sleep(ctx, period) == nil {
			if holds() {
				failedAt = time.Time{}
				continue
			}
			if failedAt.IsZero() {
				failedAt = time.Now()
			}
			if time.Since(failedAt) >= grace {
				cancel(cause)
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}
