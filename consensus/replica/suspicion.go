package replica

import "time"

// Values of Config.SuspectAfter.
const (
	// DefaultSuspectAfter is longer than a thread waits for a processor on a host that is not
	// overloaded: one tick of the scheduler is 4 ms.
	DefaultSuspectAfter = 5 * time.Millisecond
	// SuspectNever leaves a leader in place until it is silent, after 14 heartbeats.
	SuspectNever time.Duration = -1
)
