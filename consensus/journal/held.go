package journal

import (
	"errors"
	"os"

	"exchange/consensus"
)

// A file keeps its content while it is open, even if it is deleted or replaced. So Check holds each
// intact segment open, and Repair can then restore it without another replica.

var errNotHeld = errors.New("the segment's file is not open")

// hold opens a segment's file, in place of the file that was held for it.
func (j *Journal) hold(s *segment) {
	f, err := j.disk.Open(s.name)
	if err != nil {
		return // the next Check tries again
	}
	s.heldFile, _ = os.Stat(s.name)
	j.mu.Lock()
	old := j.held[s]
	j.held[s] = f
	j.mu.Unlock()
	if old != nil {
		old.Close()
	}
}

// letGo closes the held files of dropped segments, which frees their space. If all is true, it
// closes the other files too.
func (j *Journal) letGo(all bool) {
	j.mu.Lock()
	dropped := j.held
	j.held = map[*segment]File{}
	for s := j.oldest; s != nil && !all; s = s.next.Load() {
		if f := dropped[s]; f != nil {
			j.held[s] = f
			delete(dropped, s)
		}
	}
	j.mu.Unlock()
	for _, f := range dropped {
		f.Close()
	}
}

// keepsName reports whether a segment's name still leads to its held file. It needs no permission
// to open the file.
func (s *segment) keepsName() bool {
	named, _ := os.Stat(s.name)
	return os.SameFile(s.heldFile, named) // false if either is nil
}

// heldRecords is a Source of the records in a held file.
type heldRecords struct {
	cursor *cursor // nil if no file is held
	after  consensus.Position
}

func (j *Journal) heldRecords(s *segment) *heldRecords {
	j.mu.Lock()
	f := j.held[s]
	j.mu.Unlock()
	if f == nil {
		return &heldRecords{}
	}
	return &heldRecords{newCursor(f), s.start}
}

func (h *heldRecords) Next() (Record, error) {
	if h.cursor == nil {
		return Record{}, errNotHeld
	}
	for {
		s, err := h.cursor.next(h.after)
		h.after = s.After
		if err != nil || s.kind == kindEntry {
			return s.Record, err
		}
	}
}
