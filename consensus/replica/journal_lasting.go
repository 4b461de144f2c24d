package replica

import (
	"errors"

	"exchange/consensus/journal"
)

// Lasting returns the index of the last entry that this replica may pass to an external system
// which cannot undo it. The entries up to that index are released, on a voter's disk, and synced in
// this replica's journal. With DurabilityMemory, that is more than clients are promised. Lasting
// returns 0 without a journal, and while the journal does not lead to the state. Any goroutine may
// call it.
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

// ReadJournal returns a reader of the entries after an index, as journal.Journal.Read does. The
// cluster may still lose the entries after Lasting. Any goroutine may call it.
func (r *Replica) ReadJournal(after uint64) (*journal.Reader, error) {
	if r.storage == nil || !r.storage.opened.Load() {
		return nil, errors.New("this replica has no open journal")
	}
	return r.storage.journal.Read(after)
}
