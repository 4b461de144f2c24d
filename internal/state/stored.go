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

// Stored loads a snapshot and the later journal entries as a starting replica would, in order to
// list the other files that such a replica needs. It opens no files itself.
type Stored struct{ staged *Staged }

// LoadStored loads a snapshot. If snapshot is nil, it starts from an empty market.
func LoadStored(cfg *config.Config, snapshot io.Reader) (_ *Stored, err error) {
	defer PanicAsError(&err)
	empty, limits := NewOutbox(cfg, reports.New(cfg.Limits.ReportsPerSession), nil), cfg.BookLimits()
	s := empty.Stage(StageOptions{Limits: limits, Spare: book.InitialMarket(limits),
		IDs: oldids.New(oldids.Options{Go: func(work func()) { work() }, Stopping: func() bool { return false }})})
	if snapshot == nil {
		s.BeginEmpty()
	} else if err := s.Restore(snapshot); err != nil {
		return nil, err
	}
	s.Outbox.Release(allReleased)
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

// IDFiles returns the identifiers of the files of older client order ids that the state needs. It
// omits the files that a starting replica writes again while it replays the journal.
func (s *Stored) IDFiles() []uint64 {
	return slices.DeleteFunc(s.staged.Market.AllForgotten(), s.staged.options.IDs.Has)
}

// Archived returns the message series, such as the feed or a session's reports, whose oldest
// messages exist only in the archive. It returns nil if the archive is disabled.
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
