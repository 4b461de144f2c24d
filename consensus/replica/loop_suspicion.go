package replica

import "time"

// Values of Config.SuspectAfter.
const (
	// DefaultSuspectAfter is longer than a thread usually waits for a processor. On a host that is
	// not overloaded, that wait is at most one scheduler tick of 4 ms.
	DefaultSuspectAfter = 5 * time.Millisecond
	// SuspectNever keeps a slow leader in place. The leader is replaced only after it has missed 14
	// heartbeats.
	SuspectNever time.Duration = -1
)

// streaming reports whether this replica passes its clients' commands through a stream, so that the
// clients stay connected when the leader changes.
func (r *Replica) streaming() bool {
	if r.streams.app == nil || !r.haveState {
		return false
	}
	inForce, own := r.streams.app.Streaming()
	return inForce && own
}

// chooseSuspicion sets the default of Config.SuspectAfter. The leader is suspected early only if
// this replica uses a stream. Without streams, a false alarm would disconnect every client.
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
