package replica

import (
	"errors"
	"fmt"
	"io"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/planted"
)

// Replay describes the replay of the journal at the start of a replica.
type Replay struct {
	Snapshot uint64 // entry that the snapshot belongs to; 0: none, or that of the beginning
	At, Of   uint64 // entries replayed, and the last one
	Took     time.Duration
}

// loaded is a state from disk that the application has not installed yet.
type loaded struct {
	staged  Staged
	at      consensus.Position
	members Membership
}

const replayEvery = time.Second

// unload drops the state that was prepared.
func (r *Replica) unload() {
	if r.loaded != nil {
		discard(r.loaded.staged)
		r.loaded = nil
	}
}

// journalFiles is what a journal and a view of it have in common.
type journalFiles interface {
	First() consensus.Position
	Has(consensus.Position) error
	Read(after uint64) (*journal.Reader, error)
	Snapshots() []journal.Snapshot
}

// files is the journal, or its view before it is opened.
func (s *storage) files() journalFiles {
	if s.journal == nil {
		return s.view
	}
	return s.journal
}

// load prepares the state at the end of the journal, or at the entry with the index. It writes
// nothing, except to repair damaged records.
func (r *Replica) load(until uint64) error {
	s := r.storage
	r.unload()
	if s.at.Index == 0 && len(s.files().Snapshots()) == 0 {
		return nil // the application begins with its own state, or gets that of the others
	}
	began := time.Now()
	l := &loaded{staged: r.app.Stage()}
	err := s.restore(l, until)
	if err != nil {
		discard(l.staged)
		return err
	}
	progress := Replay{Snapshot: l.at.Index, Of: min(until, s.at.Index)}
	said := began
	err = s.replayInto(l, until, func(e journal.Record) error {
		if now := time.Now(); r.cfg.Replayed != nil && now.Sub(said) >= replayEvery {
			said, progress.At, progress.Took = now, e.After.Index, now.Sub(began)
			r.cfg.Replayed(progress)
		}
		if r.stopping.Load() {
			return ErrStopping
		}
		l.at = e.After
		payload, own := ApplicationPayload(e.Payload)
		if app, ok := l.staged.(Replayer); ok && own && until >= s.at.Index {
			return app.Replay(payload, payloadsBetween(e.After, s.at))
		}
		return l.members.applyTo(l.staged, e.After.Index, e.Payload)
	})
	if err != nil {
		return err
	}
	if r.cfg.Replayed != nil {
		progress.At, progress.Took = l.at.Index, time.Since(began)
		r.cfg.Replayed(progress)
	}
	r.loaded = l
	if l.at == s.at {
		s.members.Store(new(l.members))
	}
	return nil
}

// payloadsBetween is a lower bound of the payloads' bytes. An entry takes less than 128 bytes more
// of the log than its payload, and at the log's end less than twice that.
func payloadsBetween(from, to consensus.Position) uint64 {
	half := (to.Offset - from.Offset) / 2
	return half - min(half, 128*(to.Index-from.Index))
}

// restore loads the newest snapshot that is not behind the entry. It passes over snapshots whose
// files are damaged. If the application cannot load a sound one, a setting or its environment is
// the cause, and nothing may be given up for that.
func (s *storage) restore(l *loaded, until uint64) (err error) {
	damaged := error(nil)
	for _, snapshot := range s.files().Snapshots() {
		// A snapshot that is not on the way of the journal was received, and the process ended
		// before the journal began there. If it is behind the end, findBeginning completes that.
		if snapshot.At.Index > until || snapshot.At.Index <= s.at.Index && !s.has(snapshot.At) {
			continue
		}
		if err = restoreSnapshot(l.staged, snapshot); err == nil {
			l.at = snapshot.At
			l.members, err = DecodeMembers(snapshot.Members)
			return err
		}
		if why := snapshot.Verify(); errors.Is(why, journal.ErrSnapshotDamaged) {
			err = why
		} else if !planted.Bug("any error of a snapshot is damage") {
			return fmt.Errorf("%w. The snapshot is not damaged, and stays as it is", err)
		}
		damaged = errors.Join(damaged, err)
		discard(l.staged)
		l.staged = s.r.app.Stage()
	}
	if first := s.files().First().Index; first > 0 {
		return errors.Join(damaged, fmt.Errorf("%w: it begins after entry %d", errNoBeginning, first))
	}
	// Without a snapshot, the first entry follows the state that the application has at its start.
	own, err := s.r.firstStateLike(s.firstStateSum())
	if errors.Is(err, errOtherFirstState) {
		return errors.Join(damaged, fmt.Errorf("%w: %w", errNoBeginning, err))
	}
	if err != nil {
		return err
	}
	return l.staged.Restore(own)
}

// errNoBeginning: all snapshots before the journal's entries are lost or damaged.
var errNoBeginning = errors.New("the journal has no snapshot to begin with")

// borrowPatience is how long a replica waits for members that run to have a snapshot that fits its
// journal. For others to run it waits as for a repair.
const borrowPatience = 15 * time.Second

// borrowSnapshot copies the snapshot of another member that this journal continues. The journal may
// have the only copy of the last entries, so it is not given up as long as somebody may have one.
func (s *storage) borrowSnapshot(why error) bool {
	text := why.Error() + "; this replica waits for that of another one"
	s.r.waits.Store(&text)
	for began := time.Now(); !s.r.stopping.Load(); time.Sleep(fetchPause) {
		_, err := s.copySnapshot(s.journal.First())
		if err == nil {
			return true
		}
		if waited := time.Since(began); waited >= repairPatience || errors.Is(err, ErrGone) && waited >= borrowPatience {
			break
		}
	}
	return false
}

func restoreSnapshot(staged Staged, snapshot journal.Snapshot) error {
	state, err := snapshot.Open()
	if err != nil {
		return err
	}
	defer state.Close()
	if err := staged.Restore(state); err != nil {
		return fmt.Errorf("snapshot at entry %d: %w", snapshot.At.Index, err)
	}
	if n, err := io.Copy(io.Discard, state); err != nil || n > 0 {
		return fmt.Errorf("snapshot at entry %d: %d bytes too long: %w", snapshot.At.Index, n, err)
	}
	return nil
}

// replay gives the records behind a position, up to the entry with the index.
func (s *storage) replay(at consensus.Position, until uint64, apply func(journal.Record) error) error {
	until = min(until, s.at.Index)
	if at.Index >= until {
		return nil
	}
	records, err := s.read(at.Index)
	if err != nil {
		return err
	}
	defer func() { records.Close() }()
	for at.Index < until {
		e, err := records.Next()
		if err == io.EOF && s.journal != nil { // it is not synced yet
			time.Sleep(time.Millisecond)
			if err = s.journal.Err(); err == nil {
				continue
			}
		}
		var d *journal.Damage
		if errors.As(err, &d) {
			if err = s.mend(err, repairPatience); err == nil {
				again, err := s.read(at.Index)
				if err != nil {
					return err
				}
				records.Close()
				records = again
				continue
			}
		}
		if err == nil {
			err = apply(e)
		}
		if err != nil {
			return fmt.Errorf("replay the journal after entry %d: %w", at.Index, err)
		}
		at = e.After
	}
	return nil
}

// advance makes the application's state that of the position, where the journal ends.
func (r *Replica) advance(to consensus.Position) error {
	if r.intact && r.applied.Index > to.Index {
		return errAstray
	}
	if !r.intact && r.loaded == nil && to.Index > 0 {
		if err := r.load(to.Index); err != nil {
			return err
		}
	}
	at, err := r.replayTo(to.Index)
	switch {
	case err != nil:
		return err
	case at != to && r.intact:
		return errAstray
	case at != to:
		return fmt.Errorf("the journal leads to %+v, the cluster continues at %+v: move the directory away, and this replica takes the state of the others", at, to)
	}
	if l := r.loaded; l != nil {
		if err := complete(l.staged); err != nil {
			return err
		}
		if err := l.staged.Install(); err != nil {
			return err
		}
		r.members.state = l.members
	}
	r.loaded, r.intact, r.applied = nil, true, to
	return nil
}

// replayTo applies what the journal has behind the present state, up to the entry with the index,
// and returns the position of the state.
func (r *Replica) replayTo(until uint64) (consensus.Position, error) {
	s := r.storage
	// The journal may have been cut since the state was loaded, and have got other entries.
	if l := r.loaded; l != nil && (l.at.Index > until || l.at != s.at && !s.has(l.at) && !planted.Bug("a loaded state outlasts a cut")) {
		if err := r.load(until); err != nil {
			return consensus.Position{}, err
		}
	}
	if l := r.loaded; l != nil {
		err := s.replayInto(l, until, func(e journal.Record) error {
			l.at = e.After
			return l.members.applyTo(l.staged, e.After.Index, e.Payload)
		})
		return l.at, err
	}
	if r.intact {
		if r.applied != s.at && !s.has(r.applied) {
			return r.applied, errAstray // the journal was replaced
		}
		err := s.replay(r.applied, until, func(e journal.Record) error {
			r.applied = e.After
			r.applyEntry(e.Payload)
			return nil
		})
		return r.applied, err
	}
	return consensus.Position{}, nil
}
