package fix

import "testing"

func TestAStepOfTheClockMovesNoTimer(t *testing.T) {
	const began, heartbeat = int64(1_800_000_000 * nanosPerSecond), int64(30 * nanosPerSecond)
	for _, by := range []int64{7200 * nanosPerSecond, -7200 * nanosPerSecond} {
		a := Acceptor{state: stateActive, timers: timers{lastIn: began, lastOut: began, heartbeat: heartbeat}}
		a.throttle.take(began, 1, 2)
		a.ClockStepped(by)
		now := began + by
		if !a.throttle.take(now, 1, 2) || a.throttle.take(now, 1, 2) {
			t.Errorf("a step of %d ns changes what is left of the burst", by)
		}
		a.tickSession(now)
		if !a.Active() || len(a.cmds) > 0 {
			t.Errorf("a step of %d ns counts as silence", by)
		}
		a.tickSession(now + 3*heartbeat)
		if a.Active() {
			t.Errorf("after a step of %d ns a silent client stays", by)
		}
	}
}
