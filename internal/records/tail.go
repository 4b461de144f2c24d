package records

import (
	"context"
	"errors"
	"fmt"
	"math"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/state"
)

// A Tail's market begins with small tables, and gets larger ones when it outgrows them. Tables for
// the default limits take gigabytes, and the Go runtime clears all of that memory if any of it was
// used before. The sizes change no result once the log contains the market's limits (book.Bounds).
const (
	firstOrders, firstIDs, firstNodes = 1 << 16, 1 << 18, 1 << 14
	// Each growth multiplies the sizes of the tables by 2 to the power of growthBits.
	growthBits = 2
)

// ErrOutgrown means that the tables of a Tail's market are too small. The caller must call Start
// again, which allocates larger tables.
var ErrOutgrown = errors.New("the market has outgrown its tables")

// A Tail replays a running replica's records in a separate market, and continues with the entries
// that the replica adds. Call Start first. A Tail is not safe for concurrent use.
type Tail struct {
	// Step is called for each replayed command.
	Step func(*Step) error
	// Journal returns a reader of the replica's open journal, from the entry after+1 on.
	Journal func(after uint64) (*journal.Reader, error)

	replay replay
	// limits has the current table sizes of the Tail's market, and full has those of the replica's
	// market.
	limits, full book.Limits
	// grown counts how often the tables have been enlarged.
	grown int
	at    consensus.Position
	// live reads the next entries from the replica's open journal. It is nil until it is needed.
	live *journal.Reader
}

// Start loads the newest snapshot from which the entry after+1 can be replayed, or else the oldest
// later snapshot. It considers only snapshots whose index is at least floor and less than end. It
// reports whether it has loaded a snapshot.
func (t *Tail) Start(r *Reader, floor, after, end uint64) bool {
	t.Close()
	failed := map[*base]bool{}
	usable := func(b *base) bool {
		if failed[b] || b.at.Index < floor || b.at.Index >= end {
			return false
		}
		reach := r.catalog.reach(b.at.Index)
		return reach > after || reach == r.end
	}
	for {
		b := r.catalog.baseFor(after+1, usable)
		if b == nil {
			return false
		}
		before, err := t.grown, t.load(r, b)
		for err != nil && t.limits != t.full {
			t.grown++
			err = t.load(r, b)
		}
		if err == nil {
			return true
		}
		failed[b], t.grown = true, before
	}
}

// load restores the Tail's market from a snapshot. It reuses the previous market's tables if they
// have the right sizes.
func (t *Tail) load(r *Reader, b *base) (err error) {
	defer state.PanicAsError(&err)
	t.full = r.limits(b)
	m, limits := t.Market(), cutDown(t.full, t.grown)
	if m != nil && limits == t.limits {
		m = m.Renewed()
	} else {
		m = book.InitialMarket(limits)
	}
	t.limits, t.at = limits, b.at
	t.replay = replay{Reader: r, Visitor: Visitor{Step: t.Step}, to: math.MaxInt64}
	t.replay.begin(m, b)
	if b.open == nil {
		return nil
	}
	snapshot, err := b.read(math.MaxInt64)
	if err == nil {
		_, err = book.RestoreInto(m, snapshot)
	}
	t.replay.begin(m, b)
	if err == nil && t.isCramped() {
		return ErrOutgrown
	}
	return err
}

// cutDown returns the limits for small tables that have been enlarged so many times.
func cutDown(limits book.Limits, grown int) book.Limits {
	more := grown * growthBits
	limits.Orders = min(limits.Orders, firstOrders<<more)
	limits.ClientIDs = min(limits.ClientIDs, firstIDs<<more)
	limits.PriceNodes = min(limits.PriceNodes, firstNodes<<more)
	return limits
}

// isCramped reports whether the Tail's smaller tables could reject an order that the replica has
// accepted. That is possible with the log of an old release, which does not contain the market's
// limits.
func (t *Tail) isCramped() bool { return t.limits != t.full && needsFullTables(t.Market()) }

// needsFullTables reports whether the sizes of a market's tables decide which orders it rejects.
func needsFullTables(m *book.Market) bool {
	_, decided := m.Bounds()
	return !decided && m.Orders() > 0
}

// Position returns the log position after the last executed entry.
func (t *Tail) Position() consensus.Position { return t.at }

// Market returns the market after the last executed entry. Each call of Start replaces that market.
func (t *Tail) Market() *book.Market { return t.replay.step.Market }

// Advance executes the entries up to the index last, and calls done after each entry. If done
// fails, Advance returns that error, and can be called again. A GapError means that the next entry
// cannot be read. After an ExecutionError or ErrOutgrown, the caller must discard the steps of the
// failed entry.
func (t *Tail) Advance(ctx context.Context, last uint64, done func() error) error {
	execute := func(e *journal.Record) error {
		err := t.replay.execute(e)
		if err != nil && t.limits != t.full || t.isCramped() {
			t.grown++
			return ErrOutgrown
		} else if err != nil {
			return ExecutionError{err}
		}
		t.at = e.After
		return done()
	}
	for t.at.Index < last && ctx.Err() == nil {
		e, found := t.nextLive()
		if !found {
			return t.advanceInRecords(ctx, last, execute)
		}
		if err := execute(&e); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// nextLive reads the next entry from the replica's open journal. It returns false if the journal
// cannot supply that entry.
func (t *Tail) nextLive() (e journal.Record, found bool) {
	if t.live == nil {
		live, err := t.Journal(t.at.Index)
		if err != nil {
			return e, false
		}
		t.live = live
	}
	if t.live.Position() == t.at {
		e, err := t.live.Next()
		if err == nil {
			return e, true
		}
	}
	t.Close()
	return e, false
}

// advanceInRecords executes the entries up to the index last from the daily records. Advance calls
// it if the open journal cannot supply the next entry.
func (t *Tail) advanceInRecords(ctx context.Context, last uint64, execute func(*journal.Record) error) error {
	r, err := Open(t.replay.places, t.replay.o)
	if err != nil {
		return err
	}
	c := cursor{at: t.at, exact: true}
	if err := r.follow(ctx, &c, last, execute); err != nil || c.at.Index == last {
		return err
	}
	return GapError(r.gapAt(c.at.Index+1, c.failure))
}

// Close closes the journal file that the Tail is reading. A later call of Advance opens it again.
func (t *Tail) Close() {
	if t.live != nil {
		t.live.Close()
		t.live = nil
	}
}

// Has reports whether the records contain a log position. A position includes a checksum of all
// earlier entries, so a position from a diverged log does not match.
func (r *Reader) Has(at consensus.Position) bool {
	for _, b := range r.catalog.bases {
		if b.at == at {
			return true
		}
	}
	for _, run := range r.catalog.runs {
		if at.Index < run.after || at.Index > run.last {
			continue
		}
		if found, err := positionOf(run.read(at.Index)); err == nil {
			return found == at
		}
	}
	return false
}

// Reaches reports whether the records go back far enough to replay the entries after the given
// index, or will do so once their gaps are filled.
func (r *Reader) Reaches(entry uint64) bool {
	s := r.catalog
	return len(s.bases) > 0 && s.bases[0].at.Index <= entry || s.expected != 0 && s.expected <= entry
}

// execute calls apply, and converts a panic of the market into an error.
func (p *replay) execute(e *journal.Record) (err error) {
	defer func() {
		if p.applying {
			err = fmt.Errorf("entry %d cannot be executed: %v; %s", e.After.Index, recover(), useItsProgram)
		}
	}()
	return p.apply(e)
}
