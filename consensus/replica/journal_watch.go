package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"exchange/consensus/journal"
)

// A journal that is missing or damaged counts as a failed disk. The goroutine storage.watch deals
// with that, so no command waits for a check:
//
//  1. Once a second, it checks the journal's directory, its epoch file, and its segments and
//     snapshots. That check also reports the damage that storage.verify has found.
//  2. It publishes the damage in Status.JournalDamage. From then on, the journal does not count for
//     the durability policy.
//  3. It restores damaged records from a file that is still open, or from another member. If that
//     fails, the journal restarts at a snapshot of the state in memory (snapshot_begin.go). A lost
//     snapshot or epoch file is written again from memory.
//  4. When a check finds nothing, the journal counts again, and Status.JournalRepaired is set.
//
// If the directory itself was lost, the replica stops after the repair (journal_directory.go).

const (
	checkFilesEvery = time.Second
	// fetchRecordsFor is how long a running replica asks the other members for damaged records,
	// before it uses its state in memory. The others may not have synced the last records yet.
	fetchRecordsFor = time.Second
	// repairShownFor is how long Status.JournalRepaired stays set. Most repairs are too short for a
	// monitor to see Status.JournalDamage.
	repairShownFor = time.Hour
)

// pastRepair describes the journal's last repair.
type pastRepair struct {
	Damage string    `json:"damage"`
	At     time.Time `json:"at"`
}

var errEpochFile = errors.New("epoch: the file is missing or has changed")

// watch checks the journal's files and has them repaired, until the replica stops.
func (s *storage) watch() {
	for goOn := true; goOn; goOn = s.rest(checkFilesEvery) {
		why := s.findDamage()
		if why == nil {
			continue
		}
		for ; why != nil; why = s.findDamage() {
			s.damage.Store(new(damageText(why)))
			s.damaged(why, 0)
			if !s.repairOpen(why) || !s.rest(snapshotLook) {
				return
			}
		}
		s.rewriteEpochFile() // stores s.repaired, so that a restart does not hide the repair
		if s.home.wasLost() {
			s.stopInNewDirectory()
			return
		}
		s.damage.Store(nil)
	}
}

// findDamage returns the first damage that it finds in the journal's directory, or nil.
func (s *storage) findDamage() error {
	if err := s.home.check(); err != nil {
		return err
	}
	if err := s.journal.Check(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	stored, err := readEpochFile(s.options.Disk, s.dir)
	// If the file cannot be opened, the process may only lack file descriptors.
	if stored.sum != s.file.sum && !errors.As(err, new(*fs.PathError)) {
		return errEpochFile
	}
	return nil
}

// damageText describes damage briefly, and without the advice in a journal.Damage.
func damageText(why error) string {
	if d := (*journal.Damage)(nil); errors.As(why, &d) {
		return fmt.Sprintf("%s: %v", filepath.Base(d.File), d.Err)
	}
	return why.Error()
}

// repairOpen repairs damage that findDamage has found. It returns false if the replica stops first.
func (s *storage) repairOpen(why error) bool {
	switch {
	case why == errEpochFile:
		s.rewriteEpochFile()
	case errors.Is(why, journal.ErrSnapshotDamaged):
		s.rebuildFailed.Store(true) // a second state might need the lost snapshot
		s.due.Store(true)
	default:
		// A replica that waits for its cluster has no state to save, so it keeps asking.
		for {
			if s.mend(why, fetchRecordsFor) == nil {
				return true
			}
			if s.r.Status().State {
				break
			}
			if !s.rest(checkFilesEvery) {
				return false
			}
		}
		s.spoilt.Store(true)
	}
	for s.due.Load() || s.spoilt.Load() {
		if !s.rest(snapshotLook) {
			return false
		}
	}
	s.damaged(why, s.r.cfg.ID)
	return true
}

// rewriteEpochFile writes the epoch file from memory, and stops the replica if that fails.
func (s *storage) rewriteEpochFile() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.file.Repaired = s.repaired.Load()
	if err := s.file.write(s.options.Disk, s.dir); err != nil {
		s.r.Fail(fmt.Errorf("replica %d stops, because it cannot repair its %w", s.r.cfg.ID, s.wrapError(err)))
	}
}

// showDamage sets the fields of a Status that describe damage to the journal. s may be nil.
func (s *storage) showDamage(status *Status) {
	if s == nil {
		return
	}
	if damage := s.damage.Load(); damage != nil {
		status.JournalDamage = *damage
	}
	if last := s.repaired.Load(); last != nil && time.Since(last.At) < repairShownFor {
		status.JournalRepaired = last.Damage
	}
}
