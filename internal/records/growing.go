package records

import (
	"context"

	"exchange/internal/state"
)

// ReplayGrowing is Replay for a process that has run for long, where tables for the full limits
// could take gigabytes (see Tail). It begins with small tables, and begins again with larger ones
// when the market outgrows them. The function visit still gets each step only once.
func (r *Reader) ReplayGrowing(ctx context.Context, span Span, visit func(*Step) error) (Result, error) {
	var seen, visited int
	var stopped error
	once := func(s *Step) error {
		if seen++; seen <= visited {
			return nil
		}
		stopped = visit(s)
		visited++
		return stopped
	}
	cramped := false
	check := func(s *Step) error {
		if cramped = needsFullTables(s.Market); cramped {
			return ErrOutgrown
		}
		return nil
	}
	checked := Visitor{Before: check, Step: func(s *Step) error {
		if err := check(s); err != nil {
			return err
		}
		return once(s)
	}}
	try := func(grown int) (_ Result, err error) {
		defer state.PanicAsError(&err)
		return r.withSmallTables(grown).Replay(ctx, span, checked)
	}
	for grown, full := 0, r.limits(new(base)); !cramped && cutDown(full, grown) != full; grown++ {
		if result, err := try(grown); err == nil || stopped != nil || ctx.Err() != nil {
			return result, err
		}
		seen = 0
	}
	return r.Replay(ctx, span, Visitor{Step: once})
}

// withSmallTables returns a Reader of the same records, whose replays get the tables of a Tail that
// has grown so many times.
func (r *Reader) withSmallTables(grown int) *Reader {
	return &Reader{places: r.places, o: r.o, catalog: r.catalog, days: r.days, end: r.end,
		small: true, grown: grown}
}
