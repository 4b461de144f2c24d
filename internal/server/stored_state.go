package server

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"slices"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"

	"github.com/rs/zerolog"
)

// StoredState is the state that a snapshot and the entries behind it lead to, loaded as a start
// loads it. It tells which other files that start would need. It reads and writes no file itself.
type StoredState struct{ staged *staged }

// IsState tells whether a snapshot is of the exchange, by its first bytes (state_transfer.go).
func IsState(snapshot io.Reader) bool {
	var head [8 + len("EXBOOK")]byte
	_, err := io.ReadFull(snapshot, head[:])
	return err == nil && bytes.HasSuffix(head[:], []byte("EXBOOK"))
}

// GrowingConfigs are for a state whose configuration is not known: the default one with ever larger
// tables, since the largest take more addresses than a small host has. The first has the limits
// that the default one has before the log decides them.
func GrowingConfigs() (all []*config.Config) {
	for size := 1; size <= 128; size *= 2 {
		cfg := config.Default()
		cfg.Limits.Orders, cfg.Limits.ClientIDs = size<<18, size<<21
		all = append(all, &cfg)
	}
	return all
}

// LoadStoredState loads a snapshot; nil: the journal begins with the empty market.
func LoadStoredState(cfg *config.Config, snapshot io.Reader) (_ *StoredState, err error) {
	defer panicAsError(&err)
	r := &Replica{cfg: cfg, log: zerolog.Nop(), host: host{limits: cfg.BookLimits()}}
	r.assemble()
	r.ids.store = oldids.New(oldids.Options{Go: func(work func()) { work() }, Stopping: func() bool { return false }})
	s := r.Stage().(*staged)
	if snapshot == nil {
		s.market, s.spare = s.spare, nil
	} else if err := s.Restore(snapshot); err != nil {
		return nil, err
	}
	s.outbox.held.trim(0, s.outbox.file)
	s.outbox.feed.Publish()
	return &StoredState{s}, nil
}

// Apply executes the payload of the next record of the journal.
func (s *StoredState) Apply(payload []byte) (err error) {
	defer panicAsError(&err)
	payload, _ = replica.ApplicationPayload(payload)
	return s.staged.Replay(payload, math.MaxUint64)
}

// panicAsError is for the market's panics: it has no room, or does not know the rules.
func panicAsError(err *error) {
	switch p := recover().(type) {
	case nil:
	case error:
		*err = p
	default:
		*err = fmt.Errorf("%v", p)
	}
}

// IDFiles gives the marks of the files of older ids that the state needs. Those that were sealed
// behind the snapshot are not among them: a start writes them again.
func (s *StoredState) IDFiles() []uint64 {
	return slices.DeleteFunc(s.staged.market.AllForgotten(), s.staged.r.ids.store.Has)
}

// Archived lists the streams whose first messages only the archive has.
func (s *StoredState) Archived() []archive.Source {
	o := &s.staged.outbox
	if o.cfg.Journal.ArchiveBytes == 0 {
		return nil
	}
	all := o.reports.Dropped()
	if o.feed.First() > 1 {
		all = append(all, archivedFeed{store: o.feed})
	}
	return all
}
