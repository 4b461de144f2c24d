package ledger

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/records"
)

// ErrGap says that a query needs entries that this replica should have, and lacks at present.
var ErrGap = errors.New("this replica's records or statements have a gap; ask another replica, or try again later")

// refusalFor returns the error of a query that needs a hole. It is nil if the hole's entries are
// gone for good, so that the answer can only say from when on it is complete.
func (s *store) refusalFor(h *hole) error {
	k := s.keeper()
	if h == nil || k == nil {
		return nil
	}
	awaits, known := k.Awaits(h.from.Entry.Index+1, h.to.Entry.Index)
	switch {
	case awaits || !known && k.LacksRoomForStatements():
		return ErrGap
	case !known:
		return ErrMaking // the keeper's next survey explains the hole, or the maker closes it
	}
	return nil
}

// mayFill reports whether the disk has room for the files of a hole.
func (s *store) mayFill() bool {
	k := s.keeper()
	return k == nil || !k.LacksRoomForStatements()
}

func (s *store) keeper() *records.Keeper {
	if s.Keeper == nil {
		return nil
	}
	return s.Keeper()
}

// loadMoved closes holes with the files in an archive that was missing and is back. The folder has
// symbolic links to those files (records.MoveStatements).
func (h *shelf) loadMoved() {
	known := map[string]bool{}
	for _, g := range h.segments {
		known[g.path(h.dir)] = true
	}
	entries, _ := os.ReadDir(h.dir) // the maker fills the holes that remain
	for _, e := range entries {
		path := filepath.Join(h.dir, e.Name())
		if e.Type() != fs.ModeSymlink || known[path] {
			continue
		}
		f, err := h.open(path)
		if err != nil {
			continue
		}
		c, err := f.contents()
		f.Close()
		fits := func(in hole) bool {
			return in.from.Entry.Index <= c.Head.From.Entry.Index && c.Head.To.Entry.Index <= in.to.Entry.Index
		}
		if err == nil && c.Head.path(h.dir) == path && slices.ContainsFunc(h.holes(), fits) {
			h.insert(&segment{head: c.Head}, c.Keys)
		}
	}
}
