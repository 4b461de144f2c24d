package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/state"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"
)

// readable is a journal that can be read: the view of a source, or the copy that is being written.
type readable interface {
	First() consensus.Position
	Last() consensus.Position
	Snapshots() []journal.Snapshot
	Read(after uint64) (*journal.Reader, error)
}

func within(j readable, s journal.Snapshot) bool {
	return j.First().Index <= s.At.Index && s.At.Index <= j.Last().Index
}

// beginning is the newest snapshot that the entries continue; nil: they begin with the empty
// market, or a fault says why there is none.
func (s *source) beginning(j readable) (*journal.Snapshot, error) {
	for _, snapshot := range j.Snapshots() {
		if !within(j, snapshot) { // a running replica has saved it since
			continue
		}
		at, err := positionAt(j, snapshot.At.Index)
		if err == nil && at != snapshot.At {
			s.fault(snapshot.File(), "the segments have another entry %d: the snapshot belongs to another journal", at.Index)
		}
		return &snapshot, err
	}
	if first := j.First().Index; first != 0 {
		s.fault(s.dir, "the entries begin after entry %d, and the snapshot that leads there is missing", first)
	}
	return nil, nil
}

func positionAt(j readable, index uint64) (consensus.Position, error) {
	if first := j.First(); index == first.Index {
		return first, nil
	}
	r, err := j.Read(index - 1)
	if err != nil {
		return consensus.Position{}, err
	}
	defer r.Close()
	record, err := r.Next()
	return record.After, err
}

// checkNeeds checks the archive and the ids in the source itself. If the journal has faults, nobody
// knows what its state needs, and only the files that are there are checked.
func (s *source) checkNeeds(ctx context.Context) error {
	var n needs
	if !slices.ContainsFunc(s.Faults, func(f Fault) bool { return !f.InSegment || f.First != 0 }) {
		var err error
		if n, err = s.needsOf(ctx, s.view); err != nil {
			return err
		}
	}
	return s.checkBeside(ctx, s.dir, n)
}

// needs is what a state relies on beside the journal.
type needs struct {
	archived []archive.Source
	ids      []uint64
	time     time.Time // of the state's last command
}

// needsOf loads the state at the end of a journal. The snapshot alone does not tell what is needed:
// later entries push messages out of memory, and may begin a day or reset a session's numbers.
func (s *source) needsOf(ctx context.Context, j readable) (n needs, err error) {
	faults := len(s.Faults)
	snapshot, err := s.beginning(j)
	if err != nil || len(s.Faults) > faults {
		return n, err
	}
	if s.Config != nil {
		return s.replay(ctx, s.Config, snapshot, j)
	}
	for _, cfg := range growingConfigs() {
		if n, err = s.replay(ctx, cfg, snapshot, j); !errors.Is(err, book.ErrTables) && !errors.Is(err, book.ErrSnapshot) {
			break
		}
	}
	return n, err
}

// growingConfigs returns the default configuration with ever larger tables, for a state whose own
// is not known. The largest tables take more addresses than a small host has. The first has the
// limits that the default one has before the log decides them.
func growingConfigs() (all []*config.Config) {
	for size := 1; size <= 128; size *= 2 {
		cfg := config.Default()
		cfg.Limits.Orders, cfg.Limits.ClientIDs = size<<18, size<<21
		all = append(all, &cfg)
	}
	return all
}

func (s *source) replay(ctx context.Context, cfg *config.Config, snapshot *journal.Snapshot, j readable) (n needs, err error) {
	stored, after, err := s.load(cfg, snapshot)
	if err != nil || stored == nil {
		return n, err
	}
	err = s.eachRecord(ctx, j, after, "entries executed", func(r journal.Record) error {
		return cannotLoad(stored.Apply(r.Payload))
	})
	return needs{stored.Archived(), stored.IDFiles(), stored.Time()}, err
}

// load gives the state of a snapshot, and its entry; nil: it is that of another application.
func (s *source) load(cfg *config.Config, snapshot *journal.Snapshot) (_ *state.Stored, index uint64, err error) {
	if snapshot == nil {
		stored, err := state.LoadStored(cfg, nil)
		return stored, 0, cannotLoad(err)
	}
	head, err := snapshot.Open()
	if err != nil {
		return nil, 0, err
	}
	defer head.Close()
	if !state.IsSnapshot(head) {
		s.warn("the snapshot is not a state of the exchange; nothing is known of other files that it needs")
		return nil, 0, nil
	}
	whole, err := snapshot.Open()
	if err != nil {
		return nil, 0, err
	}
	defer whole.Close()
	stored, err := state.LoadStored(cfg, whole)
	return stored, snapshot.At.Index, cannotLoad(err)
}

func cannotLoad(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("load the state to see which files it needs: %w; use the program and the limits (-c FILE) of the replica that wrote it", err)
}

// eachRecord calls do with the records behind an entry.
func (s *source) eachRecord(ctx context.Context, j readable, after uint64, step string, do func(journal.Record) error) error {
	r, err := j.Read(after)
	if err != nil {
		return err
	}
	defer r.Close()
	progress, total := s.progress(step), int64(j.Last().Index-after)
	for done := int64(1); ; done++ {
		record, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = do(record)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if done%progressEvery == 0 || done == total {
			progress(done, total)
		}
	}
}

// progressEvery is after how many records the progress is told.
const progressEvery = 1024

// placeInSource gives the damage that was found in a copy of the archive its place in the source.
// The copy packs the blocks anew, so its files and offsets differ.
func (s *source) placeInSource(ctx context.Context, gaps []archive.Finding, n needs) error {
	if !slices.ContainsFunc(gaps, func(gap archive.Finding) bool { return gap.State == archive.Fetching }) {
		return nil
	}
	found, err := archive.Check(ctx, filepath.Join(s.dir, config.ArchiveDir), n.archived,
		s.progress("bytes checked of the source's archive"))
	for i := range gaps {
		gap := &gaps[i]
		for _, there := range found {
			if there.Stream == gap.Stream && there.First <= gap.First && gap.First <= there.Last {
				gap.File, gap.Offset = there.File, there.Offset
			}
		}
	}
	return err
}

// checkBeside reads the archive and the ids in a directory, the source or its copy. Faults name the
// source's files.
func (s *source) checkBeside(ctx context.Context, dir string, n needs) error {
	gaps, err := archive.Check(ctx, filepath.Join(dir, config.ArchiveDir), n.archived, s.progress("bytes checked of the archive"))
	if err == nil && dir != s.dir {
		err = s.placeInSource(ctx, gaps, n)
	}
	if err != nil {
		return err
	}
	var repairable []archive.Gap
	for _, gap := range gaps {
		// Only the replica's configuration tells for certain which messages its state needs.
		spare := !gap.Needed && s.Repair != nil && s.kind == Replica && s.Config.Journal.ArchiveBytes > 0
		s.noteGap(gap, spare)
		if gap.State == archive.Fetching {
			repairable = append(repairable, gap.Gap)
		}
	}
	if len(repairable) > 0 && s.Repair != nil && s.kind == Replica {
		s.Repair(ctx, *s.Config, repairable)
	}
	ids := filepath.Join(dir, config.IDsDir)
	marks := slices.Compact(slices.Sorted(slices.Values(append(oldids.Marks(ids), n.ids...))))
	for i, mark := range marks {
		err := oldids.Check(ctx, ids, mark)
		switch name := filepath.Join(s.dir, config.IDsDir, oldids.Name(mark)); {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, fs.ErrNotExist) && slices.Contains(n.ids, mark):
			s.fault(name, "the file is missing; it has older client order ids of the day, and no replica starts without it")
		case err != nil && !errors.Is(err, fs.ErrNotExist): // others are being written, or were pruned
			s.fault(name, "%v", err)
		}
		s.progress("files of ids checked")(int64(i+1), int64(len(marks)))
	}
	return nil
}

// noteGap decides whether a gap in the archive is a fault. A spare gap is one that the state does
// not need, such as one in the feed of an earlier day. No replica would repair that.
func (s *source) noteGap(gap archive.Finding, spare bool) {
	f := Fault{File: filepath.Join(s.dir, config.ArchiveDir, gap.File), Offset: gap.Offset, Found: gap.Found, InArchive: true}
	switch {
	case gap.State == archive.Removed || gap.Unwritten && s.kind == OldBackup: // older programs did not note a removal
		s.warn("%s: messages %d to %d are missing: they were removed to make room (journal.archive_bytes)", f.File, gap.First, gap.Last)
	case gap.State == archive.Gone:
		s.warn("%s: %s: no replica has them", f.File, f.Found)
	case spare:
		s.warn("%s: the backup does not need them, but check this disk", f)
	case s.AllowGaps:
		s.warn("%s (--allow-gaps)", f)
	default:
		s.Faults = append(s.Faults, f)
	}
}
