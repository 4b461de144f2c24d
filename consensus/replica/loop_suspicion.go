package replica

import "time"

// Values of Config.SuspectAfter.
const (
	// DefaultSuspectAfter is longer than a thread usually waits for a processor. On a host that is
	// not overloaded, that wait is at most one scheduler tick of 4 ms.
	DefaultSuspectAfter = 5 * time.Millisecond
	// SuspectNever turns off the early replacement of a slow leader. A leader that is merely silent
	// is then replaced only after the normal timeout of at least 14 heartbeats.
	SuspectNever time.Duration = -1
)

// streaming reports whether this replica forwards its clients' commands to the leader (see
// Streamer), so that the clients stay connected when the leader changes.
func (r *Replica) streaming() bool {
	if r.streams.app == nil || !r.haveState {
		return false
	}
	inForce, own := r.streams.app.Streaming()
	return inForce && own
}

// chooseSuspicion applies the default if Config.SuspectAfter is not set. A slow leader is replaced
// early only if this replica's clients stay connected through a change of leader
// (Replica.streaming). Otherwise a false alarm would disconnect every client.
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
