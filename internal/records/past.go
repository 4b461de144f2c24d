package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"exchange/book"
	"exchange/consensus/journal"
)

// A Moment says where a replay stops. The replay executes no entry after Index, and no command
// later than Time, which is in ns since the Unix epoch. A field that is 0 sets no limit.
type Moment struct {
	Index uint64
	Time  int64
}

func (m Moment) lastEntry() uint64 { return cmp.Or(m.Index, math.MaxUint64) }

// Past has the market as it was at a Moment, and says which entries were replayed to get there.
type Past struct {
	Market *book.Market
	// From is the index after which the replay began, and At is the index of the last replayed
	// entry.
	From, At uint64
	// Missing lists the gaps between From and At.
	Missing []Gap
	// EndsEarly is true if the directory ends before the moment. At is then its last entry, and
	// Market lacks whatever has happened since.
	EndsEarly bool
}

// endAt notes that the replay has reached the directory's last entry.
func (p *Past) endAt(last uint64, to Moment) {
	if to.Index > last || to.Time > p.Market.Time() {
		p.At, p.EndsEarly = last, true
	}
}

// MarketAt rebuilds the market as it was at a moment, from one directory. If the callback each is
// nil, the replay begins at the newest snapshot before the moment, and a gap or a damaged journal
// is an error. Otherwise the replay begins at the oldest snapshot, and passes every command to the
// callback.
func MarketAt(ctx context.Context, dir string, o Options, to Moment, each func(*Step)) (*Past, error) {
	o.AllowEarlyEnd = true // Past.EndsEarly reports it for every kind of directory.
	r, err := Open([]string{dir}, o)
	if each == nil && isDamage(err) {
		// The journal's own error already names the directory.
		return nil, errors.Unwrap(err)
	} else if err != nil && each == nil {
		return journalAlone(dir, o, to, err)
	} else if err != nil {
		return nil, err
	}
	var unread error
	if each == nil {
		past, err := r.replayJournal(to)
		if err == nil || isDamage(err) {
			return past, err
		}
		unread = err
	}
	past, first := new(Past), true
	visit := func(s *Step) error {
		past.At = s.Entry
		if first {
			past.From, first = s.Entry-1, false
		}
		if each != nil {
			each(s)
		}
		return nil
	}
	result, err := r.Replay(ctx, r.spanUpTo(to, each != nil), Visitor{Step: visit, Before: visit})
	past.Market, past.Missing = result.Market, result.Missing
	switch {
	case err != nil:
		return nil, err
	case len(past.Missing) > 0 && (past.Market == nil || each == nil):
		return nil, errors.Join(unread, errors.New(past.Missing[0].String()))
	case past.Market == nil:
		return nil, errors.Join(unread, fmt.Errorf("%s has no snapshot from before that moment", dir))
	case result.atEnd:
		past.endAt(r.end, to)
	}
	return past, nil
}

// journalAlone rebuilds the market from the journal, for a directory whose daily records cannot be
// read. If that fails too, it returns unread, which is the error from reading the records.
func journalAlone(dir string, o Options, to Moment, unread error) (*Past, error) {
	if view, err := inspect(dir); err == nil {
		if past, err := (&Reader{o: o, catalog: &catalog{journal: view}}).replayJournal(to); err == nil {
			return past, nil
		}
	}
	return nil, unread
}

func isDamage(err error) bool { return errors.As(err, new(*journal.Damage)) }

// replayJournal rebuilds the market at a moment from the journal's snapshots and entries, without
// the daily records.
func (r *Reader) replayJournal(to Moment) (past *Past, err error) {
	b, err := r.catalog.journalBase(to)
	if err != nil {
		return nil, err
	}
	p := &replay{Reader: r, to: math.MaxInt64}
	if to.Time != 0 {
		p.to = to.Time + 1
	}
	defer func() {
		if p.applying {
			past, err = nil, p.panicError(recover())
		}
	}()
	if err := p.load(b); err != nil {
		return nil, snapshotError(b, err)
	}
	entries, err := r.catalog.journal.Read(b.at.Index)
	if err != nil {
		return nil, err
	}
	defer entries.Close()
	for past = (&Past{Market: p.result.Market, From: b.at.Index, At: b.at.Index}); ; past.At++ {
		e, err := entries.Next()
		if errors.Is(err, io.EOF) {
			past.endAt(past.At, to)
		}
		if err == nil && e.After.Index > to.lastEntry() {
			return past, nil
		}
		if err == nil {
			err = p.apply(&e)
		}
		if err != nil {
			return past, ignoreEOF(err)
		}
	}
}

// journalBase returns the journal's newest snapshot that is not after a moment.
func (s *catalog) journalBase(to Moment) (*base, error) {
	if s.journal == nil {
		return nil, s.unread
	}
	var limits *book.Limits
	if p := newest(s.parts); p != nil {
		limits = &p.Limits
	}
	first := s.journal.First().Index
	// Snapshots lists the newest snapshot first.
	for _, snapshot := range s.journal.Snapshots() {
		if snapshot.At.Index > to.lastEntry() || snapshot.At.Index < first {
			continue
		}
		b := snapshotBase(snapshot)
		if err := b.readHead(); err != nil {
			return nil, snapshotError(b, err)
		}
		b.limits = limits
		if to.Time == 0 || !b.time.After(time.Unix(0, to.Time)) {
			return b, nil
		}
	}
	if first > 0 {
		return nil, fmt.Errorf("the journal begins after entry %d, and has no snapshot from before that moment", first)
	}
	return &base{limits: limits}, nil
}

func snapshotError(b *base, err error) error {
	return fmt.Errorf("the snapshot of entry %d: %w", b.at.Index, err)
}

// spanUpTo returns a span that ends at a moment. If all is true, the span begins with the oldest
// records. Otherwise it contains only the moment itself.
func (r *Reader) spanUpTo(to Moment, all bool) Span {
	span := Span{Last: to.Index}
	if to.Time != 0 {
		span.To = time.Unix(0, to.Time+1)
	}
	switch {
	case all:
	case to.Time != 0:
		span.From = time.Unix(0, to.Time)
	case to.Index != 0:
		span.First = min(to.Index, r.end)
	case len(r.days) > 0:
		span.First = r.days[len(r.days)-1].Last
	}
	return span
}
