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

// streaming tells whether this replica's clients outlast a change of leader.
func (r *Replica) streaming() bool {
	if r.streams.app == nil || !r.haveState {
		return false
	}
	inForce, own := r.streams.app.Streaming()
	return inForce && own
}

// chooseSuspicion applies the default of Config.SuspectAfter. Without streams a false alarm would
// disconnect every client.
func (r *Replica) chooseSuspicion() {
	if r.cfg.SuspectAfter != 0 {
		return
	}
	after := time.Duration(0)
	if r.streaming() {
		after = DefaultSuspectAfter
	}
	r.node.SetSuspectAfter(int64(after))
}
