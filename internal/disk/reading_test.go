package disk

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAHungReadGivesThePreviousResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int64
		thaw := make(chan struct{})
		get := WithTimeout(time.Second, func() int64 {
			if reads.Add(1) == 2 {
				<-thaw
			}
			return reads.Load()
		})
		began := time.Now() // the clock of synctest is simulated
		for range 5 {
			if got := get(); got != 1 {
				t.Errorf("got the result of read %d, want that of the first", got)
			}
		}
		if waited := time.Since(began); waited != time.Second || reads.Load() != 2 {
			t.Errorf("the callers waited for %v, and began %d reads", waited, reads.Load())
		}
		close(thaw)
		synctest.Wait()
		if got := get(); got != 3 {
			t.Errorf("after the thaw: got the result of read %d, want that of the third", got)
		}
	})
}
