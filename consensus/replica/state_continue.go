package replica

import (
	"errors"
	"fmt"

	"exchange/consensus"
)

// A replica with a journal usually lacks only the entries decided since it stopped. It fetches
// these from another member's memory or journal, and continues its own journal with them. If no
// member has them any more, it takes the whole state.

// liveEntries is how many entries one turn of the loop applies while a running application catches
// up.
const liveEntries = 256

// begin finds the state to continue from. It runs on the loop.
func (f *fetch) begin() {
	r := f.r
	if r.storage != nil && (r.storage.gap.Load() || f.refused > 0) {
		r.unload()
	}
	switch {
	case r.storage == nil:
		f.staged = r.app.Stage()
	case r.storage.gap.Load() || f.refused > 0:
		f.staged, r.intact = r.app.Stage(), false // it may be loaded in place
	case r.intact && r.applied.Index > 0:
		f.at, f.members, f.live, f.continues = r.applied, r.members.state, true, true
	case r.loaded != nil && r.loaded.at.Index > 0:
		f.staged, f.at, f.members, f.continues = r.loaded.staged, r.loaded.at, r.loaded.members, true
	default:
		f.staged, r.intact = r.app.Stage(), false
	}
	r.loaded = nil
}

// needsAll tells whether the whole state is needed after this outcome of follow.
func (f *fetch) needsAll(err error) bool {
	switch {
	case errors.Is(err, ErrStaged):
		if f.live {
			f.r.Fail(errAstray)
			return false
		}
		f.staged = nil
	case errors.Is(err, ErrGone):
		f.refused++
		if f.refused < len(f.r.sources()) {
			return false // another one may have them
		}
	default:
		return false
	}
	f.refused = max(f.refused, 1)
	f.continues, f.live = false, false
	if f.staged == nil {
		return f.r.Do(f.begin)
	}
	return true
}

func (f *fetch) request() string {
	if f.r.storage != nil {
		return entriesAfter(f.at)
	}
	return fmt.Sprint(entriesRequest, f.at.Index)
}

// take applies the entries of an answer, and appends them to the journal if that leads there.
func (f *fetch) take(entries []byte) error {
	for f.live && len(entries) > 0 {
		err := ErrStopping
		f.r.Do(func() {
			if f.life.Err() == nil {
				entries, err = f.applyLive(entries)
			}
		})
		if err != nil {
			return err
		}
	}
	return f.apply(entries)
}

// applyLive applies some entries to the application itself. It runs on the loop.
func (f *fetch) applyLive(entries []byte) ([]byte, error) {
	for n := 0; n < liveEntries && len(entries) > 0; n++ {
		after, payload, rest, err := nextEntry(entries, f.at)
		if err != nil {
			return entries, fmt.Errorf("%w: %w", ErrStaged, err)
		}
		if err := f.r.storage.append(after, payload); err != nil {
			return entries, err
		}
		f.passes(after, payload)
		f.r.applied, entries = after, rest
		f.r.applyEntry(payload)
		f.members = f.r.members.state
	}
	return entries, nil
}

// reached checks that the state has what the present epoch began with. A whole state takes the
// place of the journal, so it must have everything that others count on being there: a follower may
// be behind that.
func (f *fetch) reached() error {
	if !f.continues {
		if s := f.r.storage; s != nil && s.counts.Load() && f.at.Index < s.at.Index {
			return fmt.Errorf("its state is at entry %d, and the journal here has entry %d", f.at.Index, s.at.Index)
		}
		return nil
	}
	var base consensus.Position
	if f.r.storage != nil {
		base = f.r.storage.record().Begun.Base
	}
	switch {
	case f.at.Index < base.Index:
		return fmt.Errorf("it does not have the entries after %d yet", f.at.Index)
	case f.at.Index == base.Index && f.at != base:
		return fmt.Errorf("%w: the cluster has another entry %d", ErrStaged, base.Index)
	}
	return nil
}
