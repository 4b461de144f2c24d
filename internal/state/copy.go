package state

import (
	"errors"
	"io"

	"exchange/book"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"
	"exchange/internal/store/reports"
	"exchange/marketdata/feed"
)

const (
	// storesPiece bounds a piece, roughly: so many bytes of the feed, and so many of all reports.
	storesPiece = 16 << 20
	// storesFull is less than the size of a piece that was cut off. A smaller piece is the last, so
	// the stores must grow by less while a replica at another site fetches one.
	storesFull = storesPiece / 4
)

// Source is a replica's live state.
type Source struct {
	Market *book.Market
	Outbox *Outbox
	// Entry is the last entry applied. It counts only with HasJournal: then events may be held.
	Entry      uint64
	HasJournal bool
	// Archive has older feed messages; nil: there is none. IDs has older client ids.
	Archive *archive.Archive
	IDs     *oldids.Store
	// Limits and Memory are for a second market: see Copy.Rebuild.
	Limits book.Limits
	Memory *Memory
}

// Copy is a state at one moment, and a replica.State. It has a copy of the market, and refers to
// the messages that the stores had then.
type Copy struct {
	source  Source        // Market is nil in a piece
	held    *held         // nil: with this durability nothing is held
	figures *tradeFigures // nil: under these rules a snapshot has none
	market  book.StateCopy
	session string // of the feed, if the other replica has another one
	feed    feed.Export
	store   *feed.Store // that feed is of
	reports reports.Export
	// forgotten are the marks of the files of ids that the market needs. unsaved says why they are
	// not on disk.
	forgotten []uint64
	unsaved   error
}

// State refers to the state as it is now, without the messages that the asking replica has
// (Staged.Has). The market must not change until Copy, CopyUnless or Rebuild has been called.
func (s Source) State(has string) (*Copy, error) {
	c, err := s.export(has)
	if err != nil {
		return nil, err
	}
	c.source, c.store, c.figures, c.forgotten = s, s.Outbox.Feed, s.Outbox.figures.copied(), s.Market.AllForgotten()
	if s.HasJournal {
		c.held = s.Outbox.held.copied()
	}
	s.Memory.copies.Add(1)
	return c, nil
}

// Piece refers to the next piece after the messages that the asking replica has.
func (s Source) Piece(has string) (io.WriterTo, error) {
	c, err := s.export(has)
	if err != nil {
		return nil, err
	}
	c.feed = c.feed.Within(storesPiece)
	c.reports = c.reports.Within(storesPiece / book.MaxEventLen)
	return c, nil
}

// export refers to the messages that the asking replica lacks.
func (s Source) export(has string) (*Copy, error) {
	o, from := s.Outbox, parseSince(has)
	other := from.session != o.session
	if !other && from.feed > o.Feed.Next() || other && o.session == "" || from.newest() > s.Market.Index() {
		return nil, errors.New("this replica is behind the state that is already there; try again")
	}
	c := &Copy{feed: o.Feed.Export(), reports: o.Reports.Export(from.reports)}
	if other {
		c.session = o.session
	} else {
		c.feed = c.feed.From(from.feed)
	}
	return c, nil
}

// Copy copies the market.
func (s *Copy) Copy() error {
	s.CopyUnless(func() bool { return false })
	return nil
}

// CopyUnless is Copy that gives up when stop returns true.
func (s *Copy) CopyUnless(stop func() bool) (copied bool) {
	s.market, copied = s.source.Market.CopyUnless(stop)
	s.source.Memory.copies.Add(-1)
	return copied
}

// Trim leaves the feed's older messages to the archive, if that has all of them: so snapshots and
// restarts do not grow with the day. For the same reason a snapshot relies on the files of ids, and
// Trim waits until they are on disk.
func (s *Copy) Trim() {
	s.unsaved = s.source.IDs.Await(s.forgotten)
	if a := s.source.Archive; a != nil && s.feed.Next() > SnapshotMessages {
		s.feed = s.feed.From(min(s.feed.Next()-SnapshotMessages, a.Synced(ArchivedFeed{s.store, a})))
	}
}
