package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"exchange/book"
	"exchange/consensus/journal"
	"exchange/internal/cli"
	"exchange/internal/export/table"
	"exchange/internal/records"
)

// Span is a part of a journal and of the records beside it, by its first and last entry; 0: as far
// as they go.
type Span struct {
	From, To uint64
	// JournalOnly lets a span without From begin with the journal's first entry.
	JournalOnly bool
}

// Each calls f with a row for every command of the span in a directory, and returns what is
// missing of the span. An error in reading is marked as cli.Failed.
func (s Span) Each(dir string, f func(*Row) error) ([]records.Gap, error) {
	v, err := journal.Inspect(dir, journal.Options{})
	if errors.Is(err, journal.ErrNone) { // the folder of a day has no journal
		return s.eachRecorded(dir, rowsTo(f))
	} else if err != nil {
		return nil, err
	}
	first, last := v.First().Index+1, v.Last().Index
	if first > 1 && s.From < first && (s.From != 0 || !s.JournalOnly) {
		return s.eachRecorded(dir, rowsTo(f))
	}
	from, to, err := s.within(first, last)
	if err != nil {
		return nil, err
	}
	r, err := v.Read(from - 1)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err := records.ReadEntries(r, to, rowsTo(f)); err != nil {
		return nil, cli.Failed(err)
	}
	return nil, nil
}

// within checks the span against the entries that there are.
func (s Span) within(first, last uint64) (from, to uint64, err error) {
	from, to = cmp.Or(s.From, first), cmp.Or(s.To, last)
	if from > max(first, last) {
		return 0, 0, fmt.Errorf("--from %d: the journal has %s", from, EntryRange(first, last))
	}
	if to < from && last >= first || to > last {
		return 0, 0, fmt.Errorf("--to %d: give an entry from %d to %d", to, from, last)
	}
	return from, to, nil
}

func (s Span) eachRecorded(dir string, each func(*journal.Record, []book.Command) error) ([]records.Gap, error) {
	r, err := records.Open([]string{dir}, records.Options{})
	if err != nil {
		return nil, err
	}
	if days := r.Days(); len(days) > 0 {
		if _, _, err := s.within(days[0].First, days[len(days)-1].Last); err != nil {
			return nil, err
		}
	}
	result, err := r.Entries(context.Background(), records.Span{First: s.From, Last: s.To}, each)
	if err != nil {
		return nil, cli.Failed(err)
	}
	return result.Missing, nil
}

// rowsTo gives the rows of one entry after the other to f.
func rowsTo(f func(*Row) error) func(*journal.Record, []book.Command) error {
	var parts book.RecordReader
	return func(entry *journal.Record, commands []book.Command) (err error) {
		base := Row{Entry: entry.After.Index, Epoch: entry.Epoch, Rules: entry.Version, Command: newLeader}
		if len(commands) == 0 {
			return f(&base)
		}
		for i := 0; i < len(commands) && err == nil; i++ {
			if c, text := readable(&commands[i], &parts); c != nil {
				for _, row := range base.of(c).bySide(c) {
					if row.Record = text; err == nil {
						err = f(&row)
					}
				}
			}
		}
		return err
	}
}

// WriteCSV writes the names of the columns, and then the span's rows. It returns their number.
func (s Span) WriteCSV(w io.Writer, dir string) (rows int, missing []records.Gap, err error) {
	out, err := table.NewWriter(table.CSV, w, journalColumns)
	if err != nil {
		return 0, nil, err
	}
	if missing, err = s.Each(dir, func(row *Row) error {
		rows++
		return out.Write(row.columns())
	}); err != nil {
		return 0, nil, err
	}
	return rows, missing, out.Close()
}

// EntryRange names the entries from first to last.
func EntryRange(first, last uint64) string {
	if last < first {
		return "no entries"
	}
	return fmt.Sprintf("entries %d to %d", first, last)
}
