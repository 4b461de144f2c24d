package config

import (
	"fmt"
	"time"

	"exchange/consensus/replica"
)

// MinSuspectAfter is the lowest timing.suspect_after.
const MinSuspectAfter = 200 * time.Microsecond

// silentHeartbeats is after how many heartbeats without progress any replica counts as silent.
const silentHeartbeats = 14

// suspectAfter returns timing.suspect_after as replica.Config takes it.
func (t Timing) suspectAfter() (time.Duration, error) {
	switch t.SuspectAfter {
	case "":
		return 0, nil
	case "off":
		return replica.SuspectNever, nil
	}
	silent := silentHeartbeats * t.HeartbeatInterval
	switch d, err := time.ParseDuration(t.SuspectAfter); {
	case err != nil || d < MinSuspectAfter:
		return 0, fmt.Errorf("timing.suspect_after: '%s'; write 'off', or a duration of at least '%v', like '5ms'",
			t.SuspectAfter, Duration(MinSuspectAfter))
	case d >= silent.D():
		return 0, fmt.Errorf("timing.suspect_after: '%s' has no effect, because every leader is replaced after %d heartbeats ('%v'); "+
			"write 'off' or a shorter time, or raise heartbeat_interval", t.SuspectAfter, silentHeartbeats, silent)
	default:
		return d, nil
	}
}
