package journal

// Execution says how far a process got in executing the entries that it appended. It is kept in
// shared memory, next to the journal's ring buffer. So it survives the process and costs no system
// call. The zero value means that the progress is unknown.
type Execution struct {
	Index uint64 // index of the last entry whose execution began
	Ended bool
}

// SetExecution records how far the process has got in executing its entries. Only the goroutine
// that calls Append may call it.
func (j *Journal) SetExecution(e Execution) {
	value := e.Index << 1
	if e.Ended {
		value |= 1
	}
	*word(j.ring.page, ringExecution) = value // not atomic, because only another process reads it
}

// Execution returns how far the previous process got in executing its entries, as it last recorded
// with SetExecution. That is known only if View.Ended returns EndKilled. Otherwise Execution
// returns the zero value.
func (v *View) Execution() Execution { return v.execution }

func (r *ring) execution() Execution {
	value := r.load(ringExecution)
	return Execution{Index: value >> 1, Ended: value&1 != 0}
}
