package records

import (
	"errors"
	"fmt"
	"sort"

	"exchange/consensus"
)

// LastCommon finds where two sets of records diverge, such as those from before and after a
// restore. It returns the last entry that is equal in both, and whether other has more entries
// after it. It fails if either set lacks the entries around that point.
func (r *Reader) LastCommon(other *Reader) (entry uint64, more bool, err error) {
	first := max(r.catalog.first(), other.catalog.first())
	last := min(r.end, other.end)
	if first > last {
		return 0, false, errors.New("it has no entry in common with this replica's records")
	}
	// A position has a checksum over all earlier entries. So the two logs differ at every position
	// after their first difference, and a binary search finds it.
	entry = last - uint64(sort.Search(int(last-first), func(n int) bool {
		equal, _ := r.catalog.compareAt(other.catalog, last-uint64(n))
		return equal
	}))
	equal, _ := r.catalog.compareAt(other.catalog, entry)
	_, nextIsKnown := r.catalog.compareAt(other.catalog, entry+1)
	more = other.end > entry
	if !equal || more && !nextIsKnown {
		return 0, false, fmt.Errorf("it cannot be compared with this replica's records after entry %d", entry)
	}
	return entry, more, nil
}

// first returns the index after which the catalog has all entries up to its end, without a gap.
func (s *catalog) first() uint64 {
	first := s.end()
	for before := first + 1; before != first; {
		before = first
		for _, r := range s.runs {
			if r.after < first && first <= r.last {
				first = r.after
			}
		}
	}
	return first
}

func (s *catalog) compareAt(other *catalog, entry uint64) (equal, known bool) {
	own, hasOwn := s.positionAt(entry)
	theirs, hasTheirs := other.positionAt(entry)
	known = hasOwn && hasTheirs
	return known && own == theirs, known
}

func (s *catalog) positionAt(entry uint64) (consensus.Position, bool) {
	for _, r := range s.runs {
		if entry < r.after || entry > r.last {
			continue
		}
		at, err := positionOf(r.read(entry))
		if err == nil {
			return at, true
		}
	}
	return consensus.Position{}, false
}

// GivenUp reports whether a restore, a recovery or a takeover has discarded a step's command. It
// compares the step's history with the histories recorded in the Reader's first directory, if that
// belongs to a replica. So it recognizes an outdated folder even if the replica has no entry left
// to compare it with.
func (r *Reader) GivenUp(s *Step) bool {
	return HistoryAt(r.catalog.histories, s.Market.Index()).After(s.History)
}
