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
// the default limits would be gigabytes, which the runtime writes to as a whole if any part of them
// was used before. The size changes no result once the log has the bounds (book.Bounds).
const (
	firstOrders, firstIDs, firstNodes = 1 << 16, 1 << 18, 1 << 14
	// growthBits says by which power of 2 the tables grow.
	growthBits = 2
)

// ErrOutgrown says that a Tail needs another Start, which then makes larger tables.
var ErrOutgrown = errors.New("the market has outgrown its tables")

// Tail replays a running replica's own records in a market of its own, and goes on with the entries
// that the replica adds. One goroutine uses it. It needs Start before all else.
type Tail struct {
	// Step gets each command. Journal reads the replica's open journal.
	Step    func(*Step) error
	Journal func(after uint64) (*journal.Reader, error)

	replay replay
	// limits are those of the market, and full those of the replica. grown counts the growths.
	limits, full book.Limits
	grown        int
	at           consensus.Position
	live         *journal.Reader // at the position at, or nil
}

// Start loads the market from which the records lead past the entry after. If there is none, it
// loads the oldest one behind that entry. Only markets from the entry floor to before the entry end
// count. Start reports whether it has found one.
func (t *Tail) Start(r *Reader, floor, after, end uint64) bool {
	t.Close()
	failed := map[*base]bool{}
	usable := func(b *base) bool {
		if failed[b] || b.at.Index < floor || b.at.Index >= end {
			return false
		}
		reach := r.shelf.reach(b.at.Index)
		return reach > after || reach == r.end
	}
	for {
		b := r.shelf.baseFor(after+1, usable)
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

// load uses the tables of the last market again if they have the right size.
func (t *Tail) load(r *Reader, b *base) (err error) {
	defer state.PanicAsError(&err)
	t.full = r.limits(b)
	m, limits, more := t.Market(), t.full, t.grown*growthBits
	limits.Orders = min(limits.Orders, firstOrders<<more)
	limits.ClientIDs = min(limits.ClientIDs, firstIDs<<more)
	limits.PriceNodes = min(limits.PriceNodes, firstNodes<<more)
	if m != nil && limits == t.limits {
		m = m.Renewed()
	} else {
		m = book.NewMarket(limits)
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

// isCramped reports whether the size of the tables may decide an order's fate: the log of an early
// program has no bounds.
func (t *Tail) isCramped() bool {
	_, decided := t.Market().Bounds()
	return !decided && t.limits != t.full && t.Market().Orders() > 0
}

// Position is behind the last entry that was executed.
func (t *Tail) Position() consensus.Position { return t.at }

// Market is the market at Position. Start makes another one.
func (t *Tail) Market() *book.Market { return t.replay.step.Market }

// Advance executes the entries up to last, and calls done after each. After an error of done, the
// Tail can go on. A GapError says that the next entry cannot be read. After an ExecutionError or
// ErrOutgrown the steps of that entry do not count.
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

// nextLive reads the next entry from the open journal, if that has it.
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

// advanceInRecords is Advance for entries that the journal has passed on.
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

// Close closes the file that the Tail reads. The Tail can still be used.
func (t *Tail) Close() {
	if t.live != nil {
		t.live.Close()
		t.live = nil
	}
}

// Has reports whether the records have a position, and so the history that has led to it.
func (r *Reader) Has(at consensus.Position) bool {
	for _, b := range r.shelf.bases {
		if b.at == at {
			return true
		}
	}
	for _, run := range r.shelf.runs {
		if at.Index < run.after || at.Index > run.last {
			continue
		}
		if found, err := positionOf(run.read(at.Index)); err == nil {
			return found == at
		}
	}
	return false
}

// Reaches reports whether the records begin no later than after an entry, or should begin there.
func (r *Reader) Reaches(entry uint64) bool {
	s := r.shelf
	return len(s.bases) > 0 && s.bases[0].at.Index <= entry || s.expected != 0 && s.expected <= entry
}

// execute is apply, with a panic of the market as an error.
func (p *replay) execute(e *journal.Record) (err error) {
	defer func() {
		if p.applying {
			err = fmt.Errorf("entry %d cannot be executed: %v; %s", e.After.Index, recover(), useItsProgram)
		}
	}()
	return p.apply(e)
}
