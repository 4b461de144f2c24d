package ledger

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"exchange/internal/records"
)

// ErrGap means that a query needs log entries or segments that this replica should have, but
// currently lacks.
var ErrGap = errors.New("this replica's records or statements have a gap; ask another replica, or try again later")

// refusalFor returns the error for a query that needs the items of a hole. It returns nil if the
// operator has removed the hole's log entries or has given them up, so that they no longer belong
// to the records. The query then succeeds, and its answer says from which time on it is complete.
func (s *store) refusalFor(h *hole) error {
	k := s.keeper()
	if h == nil || k == nil {
		return nil
	}
	awaits, known := k.Awaits(h.from.Entry.Index+1, h.to.Entry.Index)
	switch {
	case awaits || !known && k.LacksRoomForStatements():
		return fmt.Errorf("%w. The items %s are missing", ErrGap, h.period())
	case !known:
		// The query should wait: either the builder fills the hole, or the keeper's next check of
		// the records finds out why the entries are missing.
		return ErrMaking
	}
	return nil
}

// period names the days and times of a hole's items.
func (h *hole) period() string {
	text := func(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339) }
	if h.from.Time == 0 {
		return "until " + text(h.to.Time)
	}
	return "from " + text(h.from.Time) + " until " + text(h.to.Time)
}

// mayFill reports whether the disk has enough free space to rebuild missing segments.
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

// loadMoved fills holes with the segment files of an archive that has become available again. The
// segments' directory has symbolic links to archived files (see records.MoveStatements).
func (cat *catalog) loadMoved() {
	known := map[string]bool{}
	for _, g := range cat.segments {
		known[g.path(cat.dir)] = true
	}
	// An error can be ignored, because the builder rebuilds the segments that are not loaded here.
	entries, _ := os.ReadDir(cat.dir)
	for _, e := range entries {
		path := filepath.Join(cat.dir, e.Name())
		if e.Type() != fs.ModeSymlink || known[path] {
			continue
		}
		f, err := cat.open(path)
		if err != nil {
			continue
		}
		c, err := f.contents()
		f.Close()
		fits := func(in hole) bool {
			return in.from.Entry.Index <= c.Head.From.Entry.Index && c.Head.To.Entry.Index <= in.to.Entry.Index
		}
		if err == nil && c.Head.path(cat.dir) == path && slices.ContainsFunc(cat.holes(), fits) {
			cat.insert(&segment{header: c.Head}, c.Keys)
		}
	}
}
