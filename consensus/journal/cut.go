package journal

import (
	"fmt"

	"exchange/consensus"
	"exchange/internal/planted"
)

// Truncate drops the records behind a position, because the cluster continued without them, and the
// snapshots behind it. It waits for the disk. SetAside keeps what it drops.
func (j *Journal) Truncate(after consensus.Position) error {
	for j.Work() {
	}
	if err := j.Err(); err != nil {
		return err
	}
	if err := j.Has(after); err != nil {
		return fmt.Errorf("truncate the journal: %w", err)
	}
	if after == j.Last() {
		return nil
	}
	return j.restart(after, false)
}

// Has returns nil if the position is one of the journal, and otherwise why not.
func (f *files) Has(at consensus.Position) error {
	if at == f.Last() {
		return nil
	}
	r, err := f.read(at.Index)
	if err != nil {
		return err
	}
	defer r.Close()
	if r.after != at {
		return fmt.Errorf("it has position %+v there, not %+v", r.after, at)
	}
	return nil
}

// Begin drops all records: the journal continues behind at, whose state the replica received. Save
// a snapshot of that state first. The other snapshots are dropped. It waits for the disk.
func (j *Journal) Begin(at consensus.Position) error {
	for j.Work() {
	}
	if err := j.Err(); err != nil {
		return err
	}
	return j.restart(at, true)
}

// restart begins a new segment at a position that is not the end.
func (j *Journal) restart(at consensus.Position, empty bool) error {
	j.removing.Lock()
	defer j.removing.Unlock()
	j.writing.Lock()
	defer j.writing.Unlock()
	if err := j.dropSnapshots(at, empty); err != nil {
		return err
	}
	var after *segment // the one that has the position, or ends there
	for s := j.oldest; !empty && s != nil && s.start.Index < at.Index; s = s.next.Load() {
		after = s
	}
	h := j.newest.header
	h.sequence, h.start, h.cut = h.sequence+1, at, true
	j.ring.void()
	if err := j.begin(h, after, 0); err != nil {
		j.fail(err)
		return err
	}
	j.stored.Store(at.Index)
	j.last.Store(at.Index)
	j.next = at.Index + 1
	j.ring.reset(h.id, h.session, at.Index)
	if err := j.removeDropped(); err != nil {
		j.fail(err) // the caller takes an error to mean that the journal ends where it did
		return err
	}
	return nil
}

// Prune removes segments and snapshots that nobody needs: the newest snapshots are kept, and all
// records behind the oldest of them and behind neededFrom. With fewer snapshots everything is kept.
func (j *Journal) Prune(keepSnapshots int, neededFrom uint64) error {
	j.removing.Lock()
	defer j.removing.Unlock()
	snapshots := j.Snapshots()
	if keepSnapshots < 1 || len(snapshots) < keepSnapshots {
		// with the only snapshot damaged, the journal has to lead to the state from its beginning
		return nil
	}
	kept := snapshots[:keepSnapshots]
	needed := min(neededFrom, kept[len(kept)-1].At.Index)
	if planted.Bug("one segment too many pruned") {
		needed += 100
	}
	err := j.remove(func(name string) bool { // also those that are damaged
		index, ok := snapshotIndex(name)
		return ok && index < kept[len(kept)-1].At.Index
	})
	if err != nil {
		return fmt.Errorf("prune the journal: %w", err)
	}
	j.mu.Lock()
	for next := j.oldest.next.Load(); next != nil && next.start.Index <= needed; next = j.oldest.next.Load() {
		j.oldest = next
	}
	oldest := j.oldest.sequence
	j.mu.Unlock()
	return j.remove(func(name string) bool {
		n, ok := sequenceOf(name)
		return ok && n < oldest
	})
}
