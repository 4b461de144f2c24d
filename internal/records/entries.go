package records

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/state"
)

// Entries calls the function each for every entry of a span, with the entry's decoded commands. The
// function must not retain its arguments, and may return io.EOF to stop early. Entries does not
// execute the commands, so it uses only the span's fields First and Last.
func (r *Reader) Entries(ctx context.Context, span Span, each func(*journal.Record, []book.Command) error) (Result, error) {
	first, last := cmp.Or(span.First, r.start()), min(cmp.Or(span.Last, r.end), r.end)
	result := Result{Earlier: r.earlier()}
	var commands []book.Command
	for c := (cursor{at: consensus.Position{Index: first - 1}}); c.at.Index < last; {
		err := r.follow(ctx, &c, last, func(e *journal.Record) (err error) {
			if commands, err = commandsOf(commands[:0], e); err != nil {
				return err
			}
			for i := range commands {
				result.include(e.After.Index, commands[i].Time)
			}
			return each(e, commands)
		})
		if err != nil {
			return result, ignoreEOF(err)
		}
		if c.at.Index == last {
			break
		}
		g := Gap{First: c.at.Index + 1, Last: last, From: result.To}
		for _, run := range r.catalog.runs {
			if run.after > c.at.Index {
				g.Last = min(g.Last, run.after)
			}
		}
		result.Missing = append(result.Missing, r.catalog.explain(g, c.failure))
		c = cursor{at: consensus.Position{Index: g.Last}}
	}
	if span.Last == 0 || span.Last > r.end {
		r.reachEnd(&result, Span{First: span.First, Last: span.Last})
	}
	return result, nil
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// ReadEntries works like Reader.Entries, but reads a single journal up to the index last. It
// returns an error for a damaged entry, instead of reporting a gap.
func ReadEntries(r *journal.Reader, last uint64, each func(*journal.Record, []book.Command) error) error {
	var commands []book.Command
	for {
		entry, err := r.Next()
		if err == nil && entry.After.Index > last {
			return nil
		}
		if err == nil {
			commands, err = commandsOf(commands[:0], &entry)
		}
		if err == nil {
			err = each(&entry, commands)
		}
		if err != nil {
			return ignoreEOF(err)
		}
	}
}

func commandsOf(dst []book.Command, e *journal.Record) ([]book.Command, error) {
	commands, err := state.AppendCommands(dst, state.Payload(e.Payload))
	return commands, explainDecoding(e, err)
}

// explainDecoding adds the entry and the likely cause to a *state.DecodeError.
func explainDecoding(e *journal.Record, err error) error {
	if _, undecoded := err.(*state.DecodeError); undecoded {
		return fmt.Errorf("entry %d: %w; was it written by a newer build?", e.After.Index, err)
	}
	return err
}

// A cursor is a reader's current position in the log.
type cursor struct {
	at consensus.Position
	// exact is true if the offset and the checksum of the position are known too, and not only its
	// index.
	exact bool
	// failure is the error from reading the next entry. It is nil if no directory has that entry at
	// all.
	failure error
}

// follow advances the cursor to the index last, and calls the function each for every entry on the
// way. It reads an entry from any directory that has it, and stops early if none can supply it. It
// returns only errors of the callback and of ctx; a read error is stored in the cursor.
func (r *Reader) follow(ctx context.Context, c *cursor, last uint64, each func(*journal.Record) error) error {
	for reloaded := false; c.at.Index < last; {
		before, vanished := c.at.Index, false
		c.failure = nil
		for _, run := range r.catalog.runs {
			if run.after > c.at.Index || run.last <= c.at.Index || c.at.Index == last {
				continue
			}
			failure, err := run.follow(ctx, c, min(last, run.last), each)
			if err != nil {
				return err
			}
			c.failure, vanished = cmp.Or(c.failure, failure), vanished || hasVanished(failure)
		}
		if c.at.Index > before {
			reloaded = false
		} else if reloaded || !vanished || !r.reload() {
			return nil
		} else {
			reloaded = true
		}
	}
	return nil
}

// hasVanished reports whether a read failed because the file is no longer there. That happens when
// entries move from a journal to the records, or from the records to an archive.
func hasVanished(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, journal.ErrPruned)
}

// reload lists the files in the Reader's directories again, and reports whether that succeeded. It
// does not change the Reader's list of days or its last entry.
func (r *Reader) reload() bool {
	s, err := loadCatalog(r.places)
	if err == nil {
		r.catalog = s
	}
	return err == nil
}

// contextEvery is the number of entries that are read between two checks for cancellation.
const contextEvery = 256

// follow works like Reader.follow, but reads only this run. It returns a read error as failure, and
// an error of the callback or of ctx as err.
func (r run) follow(ctx context.Context, c *cursor, last uint64, each func(*journal.Record) error) (failure, err error) {
	entries, failure := r.read(c.at.Index)
	if failure != nil {
		return describe(failure), nil
	}
	defer entries.Close()
	if c.exact && entries.Position() != c.at {
		return fmt.Errorf("%s has another entry %d: it is of another cluster, or one of the directories has entries that the cluster gave up",
			r.where, c.at.Index), nil
	}
	var e journal.Record
	for n := 0; c.at.Index < last; n++ {
		if n%contextEvery == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		e, failure = entries.Next()
		if failure != nil {
			return describe(failure), nil
		}
		if err := each(&e); err != nil {
			return nil, err
		}
		c.at, c.exact = e.After, true
	}
	return nil, nil
}

// describe rewords a journal.Damage error without its advice, which applies only to a replica's own
// journal. It returns other errors unchanged.
func describe(failure error) error {
	if d := (*journal.Damage)(nil); errors.As(failure, &d) {
		return fmt.Errorf("%s is damaged at byte %d: %w", d.File, d.Offset, d.Err)
	}
	return failure
}
