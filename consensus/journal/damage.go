package journal

import (
	"errors"
	"fmt"
)

// Damage says which records a journal should have and cannot read. Repair replaces them by those of
// another replica.
type Damage struct {
	// First and Last are the indexes of the damaged records. If Last is First-1, no record is
	// missing, and Repair needs no other replica. If First is 0, they are not known, and Repair
	// cannot help.
	First, Last uint64
	File        string
	Offset      int64 // where the damage begins in the file
	Err         error // what was found there

	segment *segment // as it was, or as it is made anew
	gap     gap
}

func (d *Damage) Error() string {
	which, repair := fmt.Sprintf("records %d to %d", d.First, d.Last), "; repair it with the records of another replica"
	switch {
	case d.First == 0:
		which, repair = "the header", "; move the directory away, and let the replica join with an empty one"
	case d.Last == d.First:
		which = fmt.Sprintf("record %d", d.First)
	case d.Last < d.First:
		which, repair = fmt.Sprintf("the data before record %d", d.First), "; no record is missing: repair it without another replica"
	}
	return fmt.Sprintf("the journal is damaged: %s in %s at byte %d: %v%s", which, d.File, d.Offset, d.Err, repair)
}

func (d *Damage) Unwrap() error { return d.Err }

// damages describes the gaps of a segment.
func damages(s *segment, gaps []gap) (all []*Damage) {
	for _, g := range gaps {
		all = append(all, &Damage{First: g.after.Index + 1, Last: g.last, File: s.name, Offset: g.from, Err: g.err, segment: s, gap: g})
	}
	return all
}

// What can stand in place of a record, or of a header.
var (
	errNoRecord = errors.New("there is no record")
	errPayload  = errors.New("the payload does not match its checksum")
	errOrder    = errors.New("the record does not follow the one before it")
	errMissing  = errors.New("the file is missing")
	errBehind   = errors.New("there is data after the last record")
	errCopy     = errors.New("one copy of the header is damaged")
	errHeader   = errors.New("both copies of its header are damaged")
)

// isHeader tells whether a segment has no header to read.
func isHeader(err error) bool { return err == errHeader || err == errMissing }

// isContent tells whether the error is about what a file has. Others are about reading it.
func isContent(err error) bool { return err == errNoRecord || err == errPayload || err == errOrder }
