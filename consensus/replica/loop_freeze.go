package replica

// Others read the application's state while the loop applies nothing. A leader's clients wait
// meanwhile, so whoever can begin again reads only as long as nobody needs the state.

// neededPart is which part of the log a follower may have before it, unapplied, until it needs its
// state: a full log stops the leader.
const neededPart = 4

// Freeze stops the loop from applying entries until Thaw, so that other goroutines can read the
// state; consensus continues. Only a function that Do runs may call it. An error says why it is not
// possible at present.
func (r *Replica) Freeze() error {
	switch {
	case !r.haveState:
		return errNoState
	case !r.frozen.CompareAndSwap(false, true):
		return errCopying
	}
	r.needed.Store(false)
	r.frozenLeads.Store(false)
	return nil
}

// Needed tells whether the loop waits for a Thaw: a leader has an entry to apply, or a follower so
// many that the log becomes full, or a record of its own stream. Any goroutine may call it.
func (r *Replica) Needed() bool { return r.needed.Load() }

// Thaw ends a Freeze. Any goroutine may call it.
func (r *Replica) Thaw() {
	r.frozen.Store(false)
	if r.needed.Load() {
		r.park.Wake()
	}
}

// waitForThaw notes whether there is something to apply that cannot wait.
func (r *Replica) waitForThaw() {
	decided := r.node.Decided()
	if r.node.Leading() {
		r.frozenLeads.Store(true)
		r.needed.Store(decided.Index > r.applied.Index)
	} else {
		own := &r.streams.own
		r.needed.Store(own.kept < own.end || decided.Offset > r.applied.Offset+uint64(r.cfg.LogBytes/neededPart))
	}
}

// Hold lets the application take no entries until it is called with false, and leaves them in the
// log: an application that is slow, as a simulation needs it. The loop calls it.
func (r *Replica) Hold(held bool) {
	r.slow = held
	if held {
		_ = r.Freeze() // one without a state takes none anyway
	} else {
		r.Thaw()
	}
}
