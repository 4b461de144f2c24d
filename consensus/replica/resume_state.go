package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
)

// Replay describes the replay of the journal at the start of a replica.
type Replay struct {
	Snapshot uint64 // entry that the snapshot belongs to; 0: none, or that of the beginning
	At, Of   uint64 // entries replayed, and the last one
	Took     time.Duration
}

// loaded is a state from disk that the application has not installed yet.
type loaded struct {
	staged Staged
	at     consensus.Position
}

const replayEvery = time.Second

// unload drops the state that was prepared.
func (r *Replica) unload() {
	if r.loaded != nil {
		discard(r.loaded.staged)
		r.loaded = nil
	}
}

// load prepares the state at the end of the journal, or at the entry with the index.
func (r *Replica) load(until uint64) error {
	s := r.storage
	r.unload()
	if s.at.Index == 0 && len(s.journal.Snapshots()) == 0 || s.record().Log == 0 {
		return nil // the application begins with its own state, or gets that of the others
	}
	began := time.Now()
	l := &loaded{staged: r.app.Stage()}
	err := s.restore(l, until)
	if errors.Is(err, errNoBeginning) && s.borrowSnapshot(err) {
		err = s.restore(l, until)
	}
	if errors.Is(err, errNoBeginning) && until == math.MaxUint64 {
		discard(l.staged)
		s.damaged(err, 0)
		s.with((*epoch.Member).Lost)
		return nil // the replica gets the state of the others, as one with an empty directory
	}
	if err != nil {
		return err
	}
	progress := Replay{Snapshot: l.at.Index, Of: min(until, s.at.Index)}
	said := began
	err = s.replay(l.at, until, func(e journal.Record) error {
		if now := time.Now(); r.cfg.Replayed != nil && now.Sub(said) >= replayEvery {
			said, progress.At, progress.Took = now, e.After.Index, now.Sub(began)
			r.cfg.Replayed(progress)
		}
		if r.stopping.Load() {
			return ErrStopping
		}
		l.at = e.After
		if app, ok := l.staged.(Replayer); ok && until >= s.at.Index {
			return app.Replay(e.Payload[1:], payloadsBetween(e.After, s.at))
		}
		return l.staged.Apply(e.Payload[1:])
	})
	if err != nil {
		return err
	}
	if r.cfg.Replayed != nil {
		progress.At, progress.Took = l.at.Index, time.Since(began)
		r.cfg.Replayed(progress)
	}
	r.loaded = l
	return nil
}

// payloadsBetween is a lower bound of the payloads' bytes. An entry takes less than 128 bytes more
// of the log than its payload, and at the log's end less than twice that.
func payloadsBetween(from, to consensus.Position) uint64 {
	half := (to.Offset - from.Offset) / 2
	return half - min(half, 128*(to.Index-from.Index))
}

// restore loads the newest snapshot that is not behind the entry. One that is damaged is left out.
func (s *storage) restore(l *loaded, until uint64) (err error) {
	damaged := error(nil)
	for _, snapshot := range s.journal.Snapshots() {
		if snapshot.At.Index > until || snapshot.At.Index < s.journal.First().Index {
			continue
		}
		if err = restoreSnapshot(l.staged, snapshot); err == nil {
			l.at = snapshot.At
			return nil
		}
		damaged = errors.Join(damaged, err)
		discard(l.staged)
		l.staged = s.r.app.Stage()
	}
	if first := s.journal.First().Index; first > 0 {
		return errors.Join(damaged, fmt.Errorf("%w: it begins behind entry %d", errNoBeginning, first))
	}
	// Without a snapshot, the first entry follows the state that the application has at its start.
	own, err := s.r.app.State("")
	if err == nil {
		err = own.Copy()
	}
	var b bytes.Buffer
	if err == nil {
		_, err = own.WriteTo(&b)
	}
	if err == nil {
		err = l.staged.Restore(&b)
	}
	return err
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
	if until = min(until, s.at.Index); at.Index >= until {
		return nil
	}
	records, err := s.read(at.Index)
	if err != nil {
		return err
	}
	defer func() { records.Close() }()
	for at.Index < until {
		e, err := records.Next()
		if err == io.EOF { // it is not synced yet
			time.Sleep(time.Millisecond)
			if err = s.journal.Err(); err == nil {
				continue
			}
		}
		var d *journal.Damage
		if errors.As(err, &d) {
			if err = s.mend(err, repairPatience); err == nil {
				records.Close()
				if records, err = s.read(at.Index); err != nil {
					return err
				}
				continue
			}
		}
		if err == nil {
			err = apply(e)
		}
		if err != nil {
			return fmt.Errorf("replay the journal behind entry %d: %w", at.Index, err)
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
	if l := r.loaded; !r.intact && (l != nil && l.at.Index > to.Index || l == nil && to.Index > 0) {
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
	}
	r.loaded, r.intact, r.applied = nil, true, to
	return nil
}

// replayTo applies what the journal has behind the present state, up to the entry with the index,
// and returns the position of the state.
func (r *Replica) replayTo(until uint64) (consensus.Position, error) {
	s := r.storage
	if l := r.loaded; l != nil {
		err := s.replay(l.at, until, func(e journal.Record) error {
			l.at = e.After
			return l.staged.Apply(e.Payload[1:])
		})
		return l.at, err
	}
	if r.intact {
		err := s.replay(r.applied, until, func(e journal.Record) error {
			r.applied = e.After
			r.app.Apply(e.Payload[1:])
			return nil
		})
		return r.applied, err
	}
	return consensus.Position{}, nil
}

// provide makes the journal end at the base: it drops what is behind it, and fetches what is
// missing from the other members.
func (s *storage) provide(base consensus.Position) error {
	if s.at.Index >= base.Index {
		if err := s.journal.Truncate(base); err == nil {
			s.at = base
			return nil
		}
	}
	life, end := s.untilStopped()
	defer end()
	client := s.r.cfg.httpClient(0, headerTimeout)
	defer client.CloseIdleConnections()
	var failed error
	for _, m := range s.r.cfg.Members {
		if m.ID == s.r.cfg.ID {
			continue
		}
		err := s.r.answers(m)
		if err == nil {
			err = s.provideFrom(life, client, m, base)
		}
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("replica %d: %w", m.ID, err))
			continue
		}
		return nil
	}
	return failed
}

// provideFrom fetches entries of one member until the journal ends at the base. If this journal
// does not lead there, it begins anew with a snapshot of the other one.
func (s *storage) provideFrom(life context.Context, client *http.Client, m Member, base consensus.Position) error {
	err := s.extend(life, client, m, base)
	if err == nil || !errors.Is(err, ErrGone) && !errors.Is(err, errNotHere) {
		return err
	}
	if err := s.takeSnapshot(life, client, m, base); err != nil {
		return err
	}
	return s.extend(life, client, m, base)
}

func (s *storage) extend(life context.Context, client *http.Client, m Member, base consensus.Position) error {
	for s.at.Index < base.Index {
		body, err := httpGet(life, client, m.State, entriesAfter(s.at))
		if err != nil {
			return err
		}
		b, err := io.ReadAll(io.LimitReader(body, maxEntries))
		body.Close()
		if err == nil {
			b, err = unseal(b, tailMagic)
		}
		if err != nil {
			return err
		}
		if len(b) == 0 {
			return fmt.Errorf("its journal ends behind entry %d", s.at.Index)
		}
		for len(b) > 0 && s.at.Index < base.Index {
			after, payload, rest, err := nextEntry(b, s.at)
			if err != nil {
				return fmt.Errorf("%w: %w", errNotHere, err)
			}
			if err := s.append(after, payload); err != nil {
				return err
			}
			b = rest
		}
	}
	if s.at != base {
		return errNotHere
	}
	for s.journal.Stored() < base.Index {
		if err := s.journal.Err(); err != nil {
			return err
		}
		time.Sleep(time.Millisecond)
	}
	return nil
}

// append waits for room.
func (s *storage) append(after consensus.Position, payload []byte) error {
	record := journal.Record{After: after, Epoch: max(s.runs.Load(), 1), Version: s.version(), Payload: payload}
	for !s.Append(record) {
		if err := s.journal.Err(); err != nil {
			return err
		}
		if s.r.stopping.Load() {
			return ErrStopping
		}
		time.Sleep(time.Millisecond)
	}
	return nil
}

// takeSnapshot begins the journal anew with a snapshot of another member, at most at the base.
func (s *storage) takeSnapshot(life context.Context, client *http.Client, m Member, base consensus.Position) error {
	body, err := httpGet(life, client, m.State, fmt.Sprintf("/v1/state?saved=%d", base.Index))
	if err != nil {
		return err
	}
	defer body.Close()
	c, at, err := openChunks(body, stateMagic)
	if err != nil {
		return err
	}
	if at.Index > base.Index {
		return fmt.Errorf("its snapshot at entry %d is too new", at.Index)
	}
	if err := s.journal.SaveSnapshot(at, 0, 0, stream{c}); err != nil {
		return err
	}
	if err := s.journal.Begin(at); err != nil {
		return err
	}
	s.at, s.r.loaded = at, nil
	return nil
}

// stream is a reader as a source of bytes.
type stream struct{ io.Reader }

func (s stream) WriteTo(w io.Writer) (int64, error) { return io.Copy(w, s.Reader) }
