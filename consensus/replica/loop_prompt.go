package replica

import "time"

// A lone command waits for nothing but its own way: it is read, proposed, applied and answered in
// one go. A turn's chores take about a third as long, so they come after the answer.
//
// Nothing here depends on the chores for being right. A leader that has lost its permission learns
// it from the proposal itself, which is then not decided.

const (
	// choresWithin bounds for how long commands put the chores off, ns. That is a hundredth of the
	// time after which other replicas suspect a silent leader by default.
	choresWithin = int64(50 * time.Microsecond)
	// nextCommandWithin is how long the chores wait for a client's next command, ns. A client over
	// shared memory has answered by then.
	nextCommandWithin = int64(2 * time.Microsecond)
)

// serveFirst is step 1 of Turn. It tells whether it has proposed an entry.
func (r *Replica) serveFirst(now int64) bool {
	if r.prompt == nil || !r.lead.current || !r.prompt.Receive(now) || !r.propose(now) {
		return false
	}
	r.apply(now) // over shared memory the entry is decided already
	r.nextSoon = r.prompt.Answer(now)
	return true
}

// putChoresOff ends a turn after step 1 if no client waits for the chores, and they have not waited
// too long.
func (r *Replica) putChoresOff(now int64) bool {
	if !r.choresWait {
		r.choresWait, r.choresSince = true, now
	}
	answered := min(r.applied.Index, r.gate.released) >= r.lead.proposed
	return answered && now-r.choresSince < choresWithin
}

// awaitNextCommand polls for a moment after a turn that has put the chores off.
func (r *Replica) awaitNextCommand() {
	if !r.choresWait || !r.nextSoon {
		return
	}
	began := Now()
	for now := began; now-began < nextCommandWithin && !r.prompt.Receive(now); {
		now = Now()
	}
}
