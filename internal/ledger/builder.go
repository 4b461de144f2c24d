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

// The builder is the goroutine that creates the segments. It replays the journal and the daily
// records in a separate market, so it takes no time from the replica's loop. It repeats these
// steps:
//
//  1. The method reconcile removes the segments that are damaged, or whose log entries are no
//     longer in the records.
//  2. The method fill rebuilds the missing segments, as far as the records have their entries.
//  3. The method advance replays new journal entries, until the next reconciliation is due.
const (
	// followEvery is how often the builder checks the journal for new entries. A waiting query
	// wakes the builder earlier.
	followEvery = 250 * time.Millisecond
	// reconcileEvery is how often the builder compares the segments with the records without being
	// asked. This finds changes that nobody has reported, such as a file deleted by hand.
	reconcileEvery = 10 * time.Minute
	// longestPause limits the builder's pause before a retry. The pause doubles with each failure.
	longestPause = 30 * time.Second
	// A memtable is written to disk when its size reaches Source.MemtableBytes. These constants are
	// the bounds of that size. The largest memtable holds about 70,000 trades.
	smallestMemtable, largestMemtable = 64 << 10, 128 << 20
	// publishBatch is how many items the builder collects before it locks the catalog to add them.
	publishBatch = 4096
)

var (
	errInterrupted = errors.New("a reconciliation is due")
	errNoBase      = errors.New("the records have no snapshot from which their newest entries can be replayed")
)

type builder struct {
	*store
	tail      records.Tail
	collector collector
	loaded    bool

	// The builder collects items only from log entries whose index is above the field after. The
	// items go into the segment active, which is nil until the replay has reached that index. The
	// field session names the trading day of the active segment.
	after   uint64
	active  *segment
	session string
	// following is true while the replay follows the end of the journal. It is false while the
	// replay fills a hole, or needs a restart.
	following bool

	// answered is the value that store.asked had when the last reconciliation began.
	answered     uint64
	reconciledAt time.Time
	// stuck lists the log indexes after which a replay has failed. Later replays start from a
	// snapshot beyond such an index. A requested or periodic reconciliation clears the list.
	stuck []uint64
}

// run builds segments until the context is cancelled. It reports each failure and tries again.
func (s *store) run(ctx context.Context) {
	b := &builder{store: s}
	b.tail.Step, b.tail.Journal = b.collector.step, s.Journal
	defer b.tail.Close()
	pause, wake := followEvery, s.wake
	for {
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-time.After(pause):
		}
		err := b.round(ctx)
		if err == nil || errors.Is(err, errInterrupted) || ctx.Err() != nil {
			pause, wake = followEvery, s.wake
			continue
		}
		s.Warn(err)
		pause, wake = s.afterFailure(pause), nil
	}
}

// afterFailure returns the builder's next pause. After many failures in a row, the segments no
// longer count as being made.
func (s *store) afterFailure(pause time.Duration) time.Duration {
	if pause == longestPause {
		s.begun.Store(true)
	}
	return min(2*pause, longestPause)
}

func (b *builder) round(ctx context.Context) error {
	if b.Lasting() == 0 {
		return nil
	}
	if !b.needed.Load() && !b.Needed() {
		b.begun.Store(true)
		return nil
	}
	b.needed.Store(true)
	if !b.following || b.asked.Load() != b.answered || time.Since(b.reconciledAt) > reconcileEvery {
		if err := b.reconcile(ctx); err != nil {
			b.following = false
			return err
		}
	}
	err := b.advance(ctx, b.Lasting())
	if err == nil && !b.begun.Load() && !b.awaitsRecords() && b.asked.Load() == b.answered {
		b.begun.Store(true)
	}
	return err
}

// awaitsRecords reports whether some queries fail for lack of entries that the replica has yet to
// fetch from the others.
func (b *builder) awaitsRecords() bool {
	if k := b.keeper(); k == nil || k.TriedToFill() {
		return false
	}
	return !b.following || slices.ContainsFunc(b.catalog.holes(), func(h hole) bool { return b.refusalFor(&h) != nil })
}

// reconcile brings the segments into agreement with the records: it removes the damaged and stale
// segments, and fills the holes. It then prepares the replay to follow the journal.
func (b *builder) reconcile(ctx context.Context) error {
	asked := b.asked.Load()
	all, err := b.Open()
	if err == nil && !b.loaded {
		b.catalog.loadWatermarks()
		err = b.catalog.load()
	}
	if err != nil {
		return err
	}
	if asked != b.answered || time.Since(b.reconciledAt) > reconcileEvery {
		b.stuck = nil
	}
	b.loaded, b.answered, b.reconciledAt = true, asked, time.Now()
	b.filling.Store(true)
	b.catalog.loadMoved()
	for _, g := range b.takeDamaged() {
		b.catalog.remove(g)
	}
	b.catalog.removeVanished()
	if err := b.catalog.saveWatermarks(all.Reaches); err != nil {
		b.Warn(err)
	}
	b.catalog.removeStale(all)
	b.reconciled.Store(asked)
	for _, h := range b.catalog.holes() {
		if err := b.fill(ctx, all, h.from.Entry.Index, h.to.Entry.Index); err != nil {
			return err
		}
	}
	b.following = b.following && slices.Contains(b.catalog.segments, b.active)
	if !b.following && !b.start(all, b.catalog.end().Entry.Index, math.MaxUint64) {
		return errNoBase
	}
	b.following = true
	b.filling.Store(false)
	return nil
}

// fill builds the segments for the log entries from after+1 to last. It skips entries that the
// records lack, and stops if the disk is short of space.
func (b *builder) fill(ctx context.Context, all *records.Reader, after, last uint64) error {
	for after < last && b.mayFill() && b.start(all, after, last) {
		if err := b.advance(ctx, last); err != nil {
			return err
		}
		if err := b.flush(ctx); err != nil {
			return err
		}
		after = max(after, b.tail.Position().Index)
	}
	return nil
}

// start loads the snapshot from which the log entries from after+1 to end are replayed. It reports
// whether the records have a suitable snapshot.
func (b *builder) start(all *records.Reader, after, end uint64) bool {
	var floor uint64
	for _, entry := range b.stuck {
		if entry <= after {
			floor = max(floor, entry+1)
		}
	}
	before := b.tail.Market()
	found := b.tail.Start(all, floor, after, end)
	if b.tail.Market() == before {
		return false
	}
	b.following, b.after, b.active = false, after, nil
	b.collector = collector{market: b.tail.Market()}
	book.WatchBlotters(b.tail.Market(), &b.collector)
	if found && b.tail.Position().Index >= after {
		b.openSegment()
	}
	return found
}

// advance replays the log up to the index last, and publishes the resulting items. If an entry is
// missing or cannot be executed, advance writes the active segment to disk, and notes the position
// so that the next replay starts beyond it.
func (b *builder) advance(ctx context.Context, last uint64) error {
	err := b.tail.Advance(ctx, last, func() error { return b.endEntry(ctx) })
	if errors.Is(err, records.ErrOutgrown) {
		b.following = false
		b.wakeBuilder()
		return errInterrupted
	}
	failed, gap := errors.As(err, new(records.ExecutionError)), errors.As(err, new(records.GapError))
	if failed {
		b.Warn(err)
	} else {
		b.publish()
	}
	if !failed && !gap {
		return err
	}
	b.stuck = append(b.stuck, b.tail.Position().Index)
	if failed && b.active != nil {
		// The items collected since the segment's end were not published, so the next replay must
		// also start beyond that end.
		b.stuck = append(b.stuck, b.active.To.Entry.Index)
	}
	b.following = false
	return b.flush(ctx)
}

func (b *builder) endEntry(ctx context.Context) error {
	if b.active == nil && b.tail.Position().Index == b.after {
		b.openSegment()
	}
	if b.active != nil {
		newDay := b.session != "" && b.session != b.collector.session
		b.session = b.collector.session
		complete := newDay || len(b.active.memtable.items)+len(b.collector.items) >= b.MemtableBytes
		if complete || len(b.collector.partitions) >= publishBatch {
			b.publish()
		}
		if complete {
			if err := b.flush(ctx); err != nil {
				return err
			}
			b.openSegment()
		}
	}
	if b.asked.Load() != b.answered {
		return errInterrupted
	}
	return nil
}

// publish moves the collected items into the active segment, where queries can find them.
func (b *builder) publish() {
	if b.active != nil {
		b.catalog.extend(b.active, boundaryOf(b.tail.Position(), b.tail.Market()), &b.collector)
		b.collector.clear()
	}
}

// openSegment chooses the active segment. It continues an unwritten segment that ends at the
// replay's position, or else creates an empty segment.
func (b *builder) openSegment() {
	here := boundaryOf(b.tail.Position(), b.tail.Market())
	at := slices.IndexFunc(b.catalog.segments, func(g *segment) bool { return g.memtable != nil && g.To == here })
	if at >= 0 {
		b.active = b.catalog.segments[at]
	} else {
		b.active = &segment{header: header{From: here, To: here}, memtable: &memtable{runs: map[*partitionState]*run{}}}
		b.catalog.insert(b.active, nil)
	}
	b.session = b.collector.session
	b.collector.enabled, b.collector.earlierOrders = true, b.active.From.Order
}

// flush writes the active segment to disk. If the write fails, for example on a full disk, flush
// retries until it succeeds. The replay waits meanwhile, so memtables cannot pile up in memory.
func (b *builder) flush(ctx context.Context) error {
	g := b.active
	if g == nil {
		return nil
	}
	b.active, b.collector.enabled = nil, false
	if g.From == g.To {
		b.catalog.remove(g)
		return nil
	}
	for pause := followEvery; ; pause = b.afterFailure(pause) {
		err := b.catalog.write(g)
		if err == nil {
			return nil
		}
		b.Warn(err)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}
