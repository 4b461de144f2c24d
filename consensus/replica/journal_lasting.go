package replica

import (
	"errors"

	"exchange/consensus/journal"
)

// Lasting returns the index of the last entry that this replica may pass to an external system
// which cannot undo it. The entries up to that index meet the durability policy, are on a voter's
// disk, and are synced in this replica's journal. With DurabilityMemory, that is more than clients
// are promised.
//
// Lasting returns 0 if the replica is not running, has no open journal, or has not loaded the
// replicated state. It also returns 0 while a replay of the journal would not give the current
// state, as after a state transfer or damage. Any goroutine may call it.
func (r *Replica) Lasting() uint64 {
	s := r.storage
	if s == nil || !s.opened.Load() || !r.running.Load() {
		return 0
	}
	status := r.Status()
	if !status.State || s.gap.Load() || status.JournalDamage != "" {
		return 0
	}
	return min(status.Released, status.Durable, s.journal.Stored())
}

// ReadJournal returns a reader of the entries after an index, as journal.Journal.Read does. The
// cluster may still lose the entries after the index that the method Lasting returns. Any goroutine
// may call ReadJournal.
func (r *Replica) ReadJournal(after uint64) (*journal.Reader, error) {
	if r.storage == nil || !r.storage.opened.Load() {
		return nil, errors.New("this replica has no open journal")
	}
	return r.storage.journal.Read(after)
}
