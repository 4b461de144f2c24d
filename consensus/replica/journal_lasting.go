package replica

import (
	"errors"

	"exchange/consensus/journal"
)

// Lasting is the last entry that this replica may pass on to a system that cannot take it back. The
// entries up to it are released, on the disk of a voter, and in this replica's journal. With
// DurabilityMemory that is more than clients are promised. It is 0 without a journal, and while the
// journal does not lead to the state. Any goroutine may call it.
func (r *Replica) Lasting() uint64 {
	s := r.storage
	if s == nil || !s.opened.Load() || !r.running.Load() {
		return 0
	}
	status := r.Status()
	if !status.State || s.gap.Load() {
		return 0
	}
	return min(status.Released, status.Durable, s.journal.Stored())
}

// ReadJournal returns a reader of the entries behind an index, as journal.Journal.Read does. Those
// behind Lasting may still be given up. Any goroutine may call it.
func (r *Replica) ReadJournal(after uint64) (*journal.Reader, error) {
	if r.storage == nil || !r.storage.opened.Load() {
		return nil, errors.New("this replica has no open journal")
	}
	return r.storage.journal.Read(after)
}
