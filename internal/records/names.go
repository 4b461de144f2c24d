package records

import (
	"context"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/state"
)

// A filter of an export needs a few names and the time zone of the newest market. Orders change
// neither, and decoding them is much cheaper than executing them. So ReplayNames first looks for
// the last entry that matters, and replays only up to that one. In most markets that leaves few
// commands, for which small tables will do.

// These are the largest snapshot, in bytes, and the most commands that surely fit into small
// tables.
const fewBytes, fewCommands = 1 << 20, firstNodes

// ReplayNames is Replay for the single entry last, but it may stop at an earlier entry. The market
// of the result has the history and the schedule as of last, and so it has the instruments and
// participants of the changes that the function wanted selects.
func (r *Reader) ReplayNames(ctx context.Context, last uint64, wanted func(book.Record) bool, v Visitor) (Result, error) {
	b := r.catalog.baseFor(last, func(*base) bool { return true })
	if b == nil || b.at.Index >= last {
		return r.Replay(ctx, Span{First: last, Last: last}, v)
	}
	enough, commands := r.lastNaming(ctx, b, last, wanted)
	span := Span{First: enough, Last: enough}
	if commands <= fewCommands && b.isSmall() {
		// The tables for the next replay come first, while Go has no freed memory to fill with
		// zeros.
		if kept, limits := &r.markets[0], r.limits(b); kept.market == nil {
			*kept = keptMarket{book.InitialMarket(limits), limits, true}
		}
		if result, err := r.withSmallTables(0).Replay(ctx, span, v); err == nil && len(result.Missing) == 0 {
			return result, nil
		}
	}
	return r.Replay(ctx, span, v)
}

// lastNaming returns the last entry after a snapshot that ReplayNames must execute, and the count
// of commands up to there. If an entry cannot be read, it returns last, and the replay will say
// why.
func (r *Reader) lastNaming(ctx context.Context, b *base, last uint64, wanted func(book.Record) bool) (entry uint64, count int) {
	var commands []book.Command
	var parts book.RecordReader
	matters := func(c *book.Command) bool {
		switch c.Kind {
		case book.RecordPart:
			record, whole := parts.Read(c)
			_, isSchedule := record.(book.Schedule)
			// A record is nil if its first parts are in the snapshot.
			return whole && (record == nil || isSchedule || wanted(record))
		case book.ListInstrument, book.AddParticipant, book.RaiseBehaviour:
			return true
		}
		return state.MarksHistory(c)
	}
	c, seen := cursor{at: b.at, exact: true}, 0
	err := r.follow(ctx, &c, last, func(e *journal.Record) (err error) {
		commands, err = state.AppendCommands(commands[:0], state.Payload(e.Payload))
		seen += len(commands)
		needed := entry == 0
		for i := range commands {
			needed = matters(&commands[i]) || needed
		}
		if needed {
			entry, count = e.After.Index, seen
		}
		return err
	})
	if err != nil || c.at.Index < last {
		return last, seen
	}
	return entry, count
}

// isSmall reports whether the snapshot can be read, and has at most fewBytes.
func (b *base) isSmall() bool {
	if b.open == nil {
		return true
	}
	from, size, err := b.open()
	if err == nil {
		from.Close()
	}
	return err == nil && size <= fewBytes
}
