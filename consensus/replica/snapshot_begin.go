package replica

import (
	"encoding/binary"
	"errors"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/consensus/replica/epoch"
)

// A replica that received the whole state of another one has a journal that does not lead to it. It
// saves a snapshot of its own, and the journal begins there. Until then the old journal stays, and
// the entries that follow the snapshot are kept in memory.

// lacks says that entries will be applied that the journal does not have.
func (s *storage) lacks() {
	s.with((*epoch.Member).Lacks)
	s.uncopied.Store(true)
	s.gap.Store(true)
}

// beginAnew lets the journal begin at the present state.
func (s *storage) beginAnew() (consensus.Position, error) {
	r := s.r
	if err := errors.Join(s.awaitSync(), s.setAllAside(s.at.Index)); err != nil {
		s.uncopied.Store(false)
		return consensus.Position{}, err
	}
	var inForce policy
	var members Membership
	at, err := s.snapshot(false, func() {
		s.uncopied.Store(false) // a stream opens only after the thaw
		inForce, members = r.gate.policy, r.members.state
		r.tail.begin(r.applied.Index, r.now)
		r.tail.held = true
	})
	defer r.Do(func() { r.tail.held = false })
	if err != nil {
		return at, err
	}
	next := at
	begun := false
	for s.gap.Load() {
		err := ErrStopping
		r.Do(func() {
			err = nil
			if !begun {
				if _, err = r.tail.after(at.Index, r.now); err != nil {
					return
				}
				if err = s.journal.Begin(at); err != nil {
					return
				}
				begun, s.at, s.lost = true, at, false
				s.named.set(inForce, at.Index)
				s.members.Store(&members)
			}
			next, err = s.catchUp(next)
		})
		if err != nil {
			return at, err
		}
		if s.gap.Load() {
			time.Sleep(time.Millisecond) // for the disk
		}
	}
	return at, nil
}

// catchUp appends the entries that were kept, as far as there is room. When none is left, the loop
// appends again.
func (s *storage) catchUp(at consensus.Position) (consensus.Position, error) {
	r := s.r
	chunks, err := r.tail.after(at.Index, r.now)
	if err != nil {
		return at, err
	}
	for _, c := range chunks {
		for rest := c.data; len(rest) > 0; {
			end := tailHeader + int(binary.LittleEndian.Uint32(rest[tailHeader-4:]))
			entry := rest[:end]
			rest = rest[end:]
			if binary.LittleEndian.Uint64(entry) <= at.Index {
				continue
			}
			after, payload, _, err := nextEntry(entry, at)
			if err != nil {
				return at, errors.Join(ErrGone, err)
			}
			if !s.appendRecord(journal.Record{After: after, Epoch: r.gate.epoch, Version: s.version(), Payload: payload}) {
				return at, s.journal.Err()
			}
			at = after
		}
	}
	s.gap.Store(at != r.applied)
	return at, nil
}
