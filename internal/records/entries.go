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

// Entries calls each with the entries of a span and their commands, which it must not keep. each
// ends the reading early with io.EOF. No market is made, so only First and Last of the span count.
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
				result.note(e.After.Index, commands[i].Time)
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
		for _, run := range r.shelf.runs {
			if run.after > c.at.Index {
				g.Last = min(g.Last, run.after)
			}
		}
		result.Missing = append(result.Missing, r.shelf.explain(g, c.failure))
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

// ReadEntries is Reader.Entries for one journal, up to the entry last. Damage is an error here.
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

// cursor is a place in the history.
type cursor struct {
	at consensus.Position
	// exact: all of at is known, and not only its index.
	exact bool
	// failure says why the next entry cannot be read; nil: no place has it.
	failure error
}

// follow calls each with the entries behind a cursor up to last, from whichever place has the next
// one. It returns early at an entry that no place can give. The error is that of each or of ctx.
func (r *Reader) follow(ctx context.Context, c *cursor, last uint64, each func(*journal.Record) error) error {
	for reloaded := false; c.at.Index < last; {
		before, vanished := c.at.Index, false
		c.failure = nil
		for _, run := range r.shelf.runs {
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

// hasVanished tells whether a file was moved while it was read: from a journal to the records, or
// from there to another folder.
func hasVanished(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, journal.ErrPruned)
}

// reload reads the places again. The days and the last entry stay as they were.
func (r *Reader) reload() bool {
	s, err := loadShelf(r.places)
	if err == nil {
		r.shelf = s
	}
	return err == nil
}

// contextEvery is after how many entries the context is looked at.
const contextEvery = 256

// follow is Reader.follow for one run. failure says why the run cannot be read on.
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

// describe leaves out the advice of a journal's damage, which is about replicas.
func describe(failure error) error {
	if d := (*journal.Damage)(nil); errors.As(failure, &d) {
		return fmt.Errorf("%s is damaged at byte %d: %w", d.File, d.Offset, d.Err)
	}
	return failure
}
