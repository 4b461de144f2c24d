package journal

// Execution says how far a process got with executing the entries that it appended. The ring holds
// it, so it outlasts the process and costs no system call. The zero value: it is not known.
type Execution struct {
	Index uint64 // the entry whose execution began last
	Ended bool
}

// SetExecution notes e. The goroutine that appends calls it.
func (j *Journal) SetExecution(e Execution) {
	value := e.Index << 1
	if e.Ended {
		value |= 1
	}
	*word(j.ring.page, ringExecution) = value // only the next process reads it
}

// Execution returns what SetExecution noted last, if the process was killed or still runs.
func (v *View) Execution() Execution { return v.execution }

func (r *ring) execution() Execution {
	value := r.load(ringExecution)
	return Execution{Index: value >> 1, Ended: value&1 != 0}
}
