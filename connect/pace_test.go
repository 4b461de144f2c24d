package connect

import (
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"exchange/ouch"
)

func TestPausesGrowOnlyWhileAFailureLasts(t *testing.T) {
	reset := &net.OpError{Err: syscall.ECONNRESET}
	for name, c := range map[string]struct {
		wasIn  bool
		result outcome
		// These are the least attempts in the first second, and the most in the second minute.
		early, late int
	}{
		"no replica serves":        {true, outcome{err: reset}, 40, 61},
		"the password has changed": {true, outcome{err: io.EOF}, 25, 12},
		"the password is wrong":    {false, outcome{err: io.EOF}, 2, 12},
		"another login displaces":  {true, outcome{letIn: true, err: ouch.ErrDisplaced}, 3, 12},
		"each connection is cut":   {true, outcome{letIn: true, err: io.EOF}, 6, 12},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, early, late := time.Now(), 0, 0
			p := pace{since: began, wasIn: c.wasIn, refusals: map[string]refusal{}}
			for passed := time.Duration(0); passed < 2*time.Minute; passed = time.Since(began) {
				due := p.isDue("a")
				if due && passed < time.Second {
					early++
				} else if due && passed >= time.Minute {
					late++
				}
				if c.result.letIn {
					time.Sleep(time.Millisecond + p.afterSession(c.result, time.Millisecond))
					continue
				}
				if due {
					p.afterFailure("a", c.result)
				}
				time.Sleep(p.afterRound())
			}
			if early < c.early || !c.wasIn && early > c.early || late > c.late || late < 10 || !p.isDue("b") {
				t.Errorf("%s: %d early and %d late attempts", name, early, late)
			}
		})
	}
}
