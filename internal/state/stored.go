package state

import (
	"io"
	"math"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"
	"exchange/internal/store/reports"
)

// Stored is the state that a snapshot and the entries after it lead to, loaded as a start loads it.
// It lists the other files that the start would need. It reads and writes no file itself.
type Stored struct{ staged *Staged }

// LoadStored loads a snapshot; nil: the journal begins with the empty market.
func LoadStored(cfg *config.Config, snapshot io.Reader) (_ *Stored, err error) {
	defer PanicAsError(&err)
	empty, limits := NewOutbox(cfg, reports.New(cfg.Limits.ReportsPerSession), nil), cfg.BookLimits()
	s := empty.Stage(StageOptions{Limits: limits, Spare: book.NewMarket(limits),
		IDs: oldids.New(oldids.Options{Go: func(work func()) { work() }, Stopping: func() bool { return false }})})
	if snapshot == nil {
		s.BeginEmpty()
	} else if err := s.Restore(snapshot); err != nil {
		return nil, err
	}
	s.Outbox.held.trim(0, s.Outbox.file)
	s.Outbox.Feed.Publish()
	return &Stored{s}, nil
}

// Apply executes the next entry of the journal.
func (s *Stored) Apply(entry []byte) (err error) {
	defer PanicAsError(&err)
	return s.staged.Replay(Payload(entry), math.MaxUint64)
}

// Time returns the time of the last command, or the zero time if there was none.
func (s *Stored) Time() time.Time {
	if s.staged.Market.Time() == 0 {
		return time.Time{}
	}
	return time.Unix(0, s.staged.Market.Time()).UTC()
}

// IDFiles returns the marks of the files of older ids that the state needs. Those that were sealed
// after the snapshot are not among them: a start writes them again.
func (s *Stored) IDFiles() []uint64 {
	return slices.DeleteFunc(s.staged.Market.AllForgotten(), s.staged.options.IDs.Has)
}

// Archived returns the archived series whose first messages only the archive has.
func (s *Stored) Archived() []archive.Source {
	o := &s.staged.Outbox
	if o.cfg.Journal.ArchiveBytes == 0 {
		return nil
	}
	all := o.Reports.Dropped()
	if o.Feed.First() > 1 {
		all = append(all, ArchivedFeed{Store: o.Feed})
	}
	details := &ArchivedDetails{Table: s.staged.Market.Details}
	_, spilled, _ := details.Table().Batches()
	return append(all, details.Sources()[:spilled]...)
}
