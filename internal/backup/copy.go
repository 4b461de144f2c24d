package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/records"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"
)

// Write and Restore are the same copy:
//
//  1. A backup is checked before anything is written: against its manifest, or as far as it can be.
//  2. The target is marked as unfinished (journal.Fill). No command takes it while it has the mark.
//  3. The newest snapshot and the entries behind it are copied, which compares their checksums.
//  4. Without a manifest, the copy is loaded to find what its state needs.
//  5. The archive and the ids are copied. They come last, so they are not behind the entries.
//  6. Their copies are checked against the needs, or against the manifest. Then the records
//     are copied and checked (records.go).
//  7. Write stores the manifest.
//  8. The mark is removed. After an error everything else is removed before it.

// Copied describes a backup that was written or restored.
type Copied struct {
	Snapshot      uint64 // entry of the snapshot that it begins with; 0: none
	SnapshotBytes int64
	Index         uint64    // last entry
	Time          time.Time // of the market after that entry; zero: not known
	RecordDays    int       // days in its records
	Warnings      []string
}

// Write makes a backup in a new directory. The replica may run. The error is a *NotWhole if the
// source lacks something.
func Write(ctx context.Context, from, to string, o Options) (*Copied, error) {
	awaitPresent(ctx, from, o.Present.Applied)
	return copyDir(ctx, from, to, o, Backup)
}

// Restore writes the journal of a replica from a backup, with the errors of Write.
func Restore(ctx context.Context, from, to string, o Options) (*Copied, error) {
	return copyDir(ctx, from, to, o, Replica)
}

func copyDir(ctx context.Context, from, to string, o Options, as Kind) (c *Copied, err error) {
	if used, err := journal.Used(to); err != nil {
		return nil, err
	} else if used {
		names, _ := fs.Glob(os.DirFS(to), "*") // File managers do not show all of them.
		return nil, fmt.Errorf("%s is not empty; name a new directory, or move what is in it away, such as %q",
			to, names[:min(len(names), 3)])
	}
	err = withSource(ctx, from, o, func(s *source) (err error) {
		if err = s.admit(ctx, as); err == nil {
			c, err = s.fill(ctx, to, as)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("nothing was copied to %s: %w", to, err)
	}
	return c, nil
}

// admit is step 1. Of a replica's journal only the part that is copied has to be sound.
func (s *source) admit(ctx context.Context, as Kind) error {
	s.checkEmpty()
	switch {
	case s.kind == OldBackup:
		if err := s.checkJournal(ctx); err != nil {
			return err
		}
	case s.kind == Replica && s.view.Damage() != nil:
		return s.view.Damage()
	case s.kind == Replica && !s.view.Unbroken():
		s.warn("the journal in %s was not closed, as after a power cut: entries after entry %d may be missing", s.dir, s.view.Last().Index)
	}
	if err := s.notWhole(); err != nil || as == Backup || s.Config == nil {
		return err
	}
	if s.Config.Join != "" {
		return errJoined(s.Config)
	}
	return s.checkCluster()
}

// fill is steps 2 to 8.
func (s *source) fill(ctx context.Context, to string, as Kind) (c *Copied, err error) {
	if err := disk.MakeDir(filepath.Dir(filepath.Clean(to))); err != nil {
		return nil, err
	}
	var o journal.Options
	if as == Backup {
		o.Label = config.BackupLabel
	}
	err = journal.Fill(to, o, func(j *journal.Journal) (err error) {
		if err = removeOthers(to); err == nil { // of a copy that was killed
			c, err = s.copyAll(ctx, j, to)
		}
		if err == nil && as == Backup {
			err = s.seal(ctx, j, to, c)
		} else if err == nil {
			err = errors.Join(s.compareMembers(c), s.noteRestored())
		}
		if err != nil {
			return errors.Join(err, removeOthers(to))
		}
		return nil
	})
	return c, err
}

// removeOthers removes the files of a copy that are not the journal's.
func removeOthers(dir string) error {
	if err := os.Remove(filepath.Join(dir, manifestName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return records.RemoveBesideJournal(dir)
}

// copyAll is steps 3 to 6.
func (s *source) copyAll(ctx context.Context, j *journal.Journal, to string) (*Copied, error) {
	c, err := s.copyJournal(ctx, j)
	if err != nil {
		return nil, err
	}
	var n needs
	if s.manifest == nil {
		if n, err = s.needsOf(ctx, j); err != nil {
			return nil, err
		}
	} else if c.Index != s.manifest.Index {
		s.fault(s.dir, "the entries end at %d, and the manifest has %d", c.Index, s.manifest.Index)
	}
	c.Time = n.time
	if s.manifest != nil {
		c.Time = s.manifest.Time
	}
	s.comparePresent(c)
	if err := s.copyBeside(ctx, to); err != nil {
		return nil, err
	}
	if s.manifest == nil {
		err = s.checkBeside(ctx, to, n)
	} else {
		err = s.compare(ctx, to, besideJournal)
	}
	if err == nil && len(s.Faults) == 0 {
		c.RecordDays, err = s.copyRecords(ctx, to, c.Snapshot)
	}
	c.Warnings = s.Warnings
	return c, cmp.Or(err, s.notWhole())
}

// copyJournal returns when the copy can be read from the disk.
func (s *source) copyJournal(ctx context.Context, j *journal.Journal) (*Copied, error) {
	c := new(Copied)
	snapshot, err := s.beginning(s.view)
	if err = cmp.Or(err, s.notWhole()); err != nil {
		return nil, err
	}
	if snapshot != nil {
		c.Snapshot, c.SnapshotBytes, s.members = snapshot.At.Index, snapshot.Bytes, snapshot.Members
		if err := s.copySnapshot(ctx, j, snapshot); err != nil {
			return nil, err
		}
	}
	c.Index = c.Snapshot
	err = s.eachRecord(ctx, s.view, c.Snapshot, "entries copied", func(r journal.Record) error {
		c.Index = r.After.Index
		s.noteMembers(r)
		return untilDone(j, func() bool { return j.Append(r) })
	})
	if err != nil {
		return nil, err
	}
	return c, untilDone(j, func() bool { return j.Stored() >= c.Index })
}

// untilDone waits while the disk of a journal is behind.
func untilDone(j *journal.Journal, done func() bool) error {
	for ; !done(); time.Sleep(time.Millisecond) {
		if err := j.Err(); err != nil {
			return err
		}
	}
	return nil
}

func (s *source) copySnapshot(ctx context.Context, j *journal.Journal, snapshot *journal.Snapshot) error {
	state, err := snapshot.Open()
	if err != nil {
		return err
	}
	defer state.Close()
	count := &counter{ctx: ctx, total: snapshot.Bytes, progress: s.progress("bytes copied of the snapshot")}
	if err := j.SaveSnapshotAs(*snapshot, stream{io.TeeReader(state, count)}); err != nil {
		return cmp.Or(s.checkSnapshot(ctx, *snapshot), s.notWhole(), err) // the source or the target
	}
	if snapshot.At.Index == 0 {
		return nil
	}
	return j.Begin(snapshot.At)
}

// stream is a reader to be written out.
type stream struct{ from io.Reader }

func (s stream) WriteTo(w io.Writer) (int64, error) { return io.Copy(w, s.from) }

func (s *source) copyBeside(ctx context.Context, to string) error {
	err := archive.Copy(ctx, filepath.Join(s.dir, config.ArchiveDir), filepath.Join(to, config.ArchiveDir),
		s.manifest != nil, s.progress("bytes copied of the archive"))
	if err != nil {
		return err
	}
	from := filepath.Join(s.dir, config.IDsDir)
	marks := oldids.Marks(from)
	for i, mark := range marks {
		// A missing file is being written, or was pruned. Step 6 reports it if it is needed.
		if err := oldids.Copy(ctx, from, filepath.Join(to, config.IDsDir), mark); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		s.progress("files of ids copied")(int64(i+1), int64(len(marks)))
	}
	return nil
}

// seal is step 7. The segments have their last content only when the journal is closed.
func (s *source) seal(ctx context.Context, j *journal.Journal, to string, c *Copied) error {
	if err := j.Close(); err != nil {
		return err
	}
	unlock, err := journal.SystemDisk().Lock(to) // Close has unlocked it
	if err != nil {
		return err
	}
	m := manifest{Format: manifestFormat, Cluster: s.cluster, ClusterID: s.clusterID, Written: time.Now().UTC().Truncate(time.Second),
		Snapshot: c.Snapshot, Index: c.Index, Time: c.Time, Warnings: c.Warnings}
	return errors.Join(m.write(ctx, to, s.progress("bytes listed in the manifest")), unlock())
}
