package ledger

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/records"
)

// The maker is the one goroutine that fills the shelf. It replays the records in a market of its
// own, so the replica's loop takes no part:
//
//  1. A review removes the segments that are damaged, or whose entries the records do not have.
//  2. The maker replays the entries of each hole that the records have.
//  3. It follows the journal, until something asks for the next review.
const (
	// followEvery is the pause between two looks for new entries, unless a query waits.
	followEvery = 250 * time.Millisecond
	// reviewEvery finds what has changed in the records without notice.
	reviewEvery = 10 * time.Minute
	// longestPause bounds the pause after a failure, which doubles from followEvery.
	longestPause = 30 * time.Second
	// A draft is written when it has Source.DraftBytes of items, within these bounds. The largest
	// one holds about 70,000 trades.
	smallestDraft, largestDraft = 64 << 10, 128 << 20
	// passedAtOnce is how many items the maker collects before it takes the shelf's lock.
	passedAtOnce = 4096
)

var (
	errInterrupted = errors.New("a review is due")
	errNoBase      = errors.New("the records have no snapshot from which their newest entries can be replayed")
)

type maker struct {
	*store
	tail      records.Tail
	collector collector
	loaded    bool

	// The tail makes items of the entries behind after. They go to the draft, which is nil until
	// the tail has come that far, and belongs to the day session.
	after   uint64
	draft   *segment
	session string
	// following: the tail is on its way to the journal's end, and not in a hole.
	following bool

	// answered is the number of the last request for a review that the maker has seen.
	answered   uint64
	reviewedAt time.Time
	// stuck has the entries behind which a replay could not go on. No replay tries to pass them
	// until the records have changed.
	stuck []uint64
}

// run makes segments until the context ends.
func (s *store) run(ctx context.Context) {
	m := &maker{store: s}
	m.tail.Step, m.tail.Journal = m.collector.step, s.Journal
	defer m.tail.Close()
	pause, wake := followEvery, s.wake
	for {
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-time.After(pause):
		}
		err := m.round(ctx)
		if err == nil || errors.Is(err, errInterrupted) || ctx.Err() != nil {
			pause, wake = followEvery, s.wake
			continue
		}
		s.Warn(err)
		pause, wake = min(2*pause, longestPause), nil
	}
}

func (m *maker) round(ctx context.Context) error {
	if !m.needed.Load() && !m.Needed() {
		return nil
	}
	m.needed.Store(true)
	if m.Lasting() == 0 {
		return nil
	}
	if !m.following || m.asked.Load() != m.answered || time.Since(m.reviewedAt) > reviewEvery {
		if err := m.review(ctx); err != nil {
			m.following = false
			return err
		}
	}
	return m.advance(ctx, m.Lasting())
}

// review takes steps 1 and 2, and leaves the tail ready for step 3.
func (m *maker) review(ctx context.Context) error {
	asked := m.asked.Load()
	all, err := m.Open()
	if err == nil && !m.loaded {
		m.shelf.loadEnds()
		err = m.shelf.load()
	}
	if err != nil {
		return err
	}
	if asked != m.answered || time.Since(m.reviewedAt) > reviewEvery {
		m.stuck = nil
	}
	m.loaded, m.answered, m.reviewedAt = true, asked, time.Now()
	m.filling.Store(true)
	m.shelf.loadMoved()
	for _, g := range m.takeDamaged() {
		m.shelf.remove(g)
	}
	m.shelf.removeVanished()
	if err := m.shelf.noteEnds(all.Reaches); err != nil {
		m.Warn(err)
	}
	m.shelf.follow(all)
	m.reviewed.Store(asked)
	for _, h := range m.shelf.holes() {
		if err := m.fill(ctx, all, h.from.Entry.Index, h.to.Entry.Index); err != nil {
			return err
		}
	}
	m.following = m.following && slices.Contains(m.shelf.segments, m.draft)
	if !m.following && !m.start(all, m.shelf.end().Entry.Index, math.MaxUint64) {
		return errNoBase
	}
	m.following = true
	m.filling.Store(false)
	return nil
}

// fill makes the segments of a hole, as far as the records have its entries.
func (m *maker) fill(ctx context.Context, all *records.Reader, after, last uint64) error {
	for after < last && m.mayFill() && m.start(all, after, last) {
		if err := m.advance(ctx, last); err != nil {
			return err
		}
		if err := m.endDraft(ctx); err != nil {
			return err
		}
		after = max(after, m.tail.Position().Index)
	}
	return nil
}

// start sets the tail on its way to the entries between after and end, and reports whether the
// records have any of them.
func (m *maker) start(all *records.Reader, after, end uint64) bool {
	var floor uint64
	for _, entry := range m.stuck {
		if entry <= after {
			floor = max(floor, entry+1)
		}
	}
	before := m.tail.Market()
	found := m.tail.Start(all, floor, after, end)
	if m.tail.Market() == before {
		return false
	}
	m.following, m.after, m.draft = false, after, nil
	m.collector = collector{market: m.tail.Market()}
	book.WatchBlotters(m.tail.Market(), &m.collector)
	if found && m.tail.Position().Index >= after {
		m.beginDraft()
	}
	return found
}

// advance makes the items of the entries up to last. At an entry that cannot be replayed it ends
// the draft, and leaves the rest to the next start.
func (m *maker) advance(ctx context.Context, last uint64) error {
	err := m.tail.Advance(ctx, last, func() error { return m.endEntry(ctx) })
	if errors.Is(err, records.ErrOutgrown) {
		m.following = false
		m.wakeMaker()
		return errInterrupted
	}
	failed, gap := errors.As(err, new(records.ExecutionError)), errors.As(err, new(records.GapError))
	if failed {
		m.Warn(err)
	} else {
		m.pass()
	}
	if !failed && !gap {
		return err
	}
	m.stuck = append(m.stuck, m.tail.Position().Index)
	if failed && m.draft != nil {
		m.stuck = append(m.stuck, m.draft.To.Entry.Index) // its last items were not passed on
	}
	m.following = false
	return m.endDraft(ctx)
}

func (m *maker) endEntry(ctx context.Context) error {
	if m.draft == nil && m.tail.Position().Index == m.after {
		m.beginDraft()
	}
	if m.draft != nil {
		newDay := m.session != "" && m.session != m.collector.session
		m.session = m.collector.session
		ends := newDay || len(m.draft.draft.items)+len(m.collector.items) >= m.DraftBytes
		if ends || len(m.collector.keys) >= passedAtOnce {
			m.pass()
		}
		if ends {
			if err := m.endDraft(ctx); err != nil {
				return err
			}
			m.beginDraft()
		}
	}
	if m.asked.Load() != m.answered {
		return errInterrupted
	}
	return nil
}

// pass lets the readers see all items so far.
func (m *maker) pass() {
	if m.draft != nil {
		m.shelf.extend(m.draft, edgeOf(m.tail.Position(), m.tail.Market()), &m.collector)
		m.collector.clear()
	}
}

// beginDraft goes on with the draft that ends at the tail's position, or else makes one.
func (m *maker) beginDraft() {
	here := edgeOf(m.tail.Position(), m.tail.Market())
	at := slices.IndexFunc(m.shelf.segments, func(g *segment) bool { return g.draft != nil && g.To == here })
	if at >= 0 {
		m.draft = m.shelf.segments[at]
	} else {
		m.draft = &segment{head: head{From: here, To: here}, draft: &draft{runs: map[*keyState]*run{}}}
		m.shelf.insert(m.draft, nil)
	}
	m.session = m.collector.session
	m.collector.on, m.collector.earlierOrders = true, m.draft.From.Order
}

// endDraft writes the draft. It waits for a disk that is full, so the memory for drafts is bounded.
func (m *maker) endDraft(ctx context.Context) error {
	g := m.draft
	if g == nil {
		return nil
	}
	m.draft, m.collector.on = nil, false
	if g.From == g.To {
		m.shelf.remove(g)
		return nil
	}
	for pause := followEvery; ; pause = min(2*pause, longestPause) {
		err := m.shelf.write(g)
		if err == nil {
			return nil
		}
		m.Warn(err)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}
