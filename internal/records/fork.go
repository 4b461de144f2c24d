package records

import (
	"errors"
	"fmt"
	"sort"

	"exchange/consensus"
)

// LastCommon compares the records with those of another history. It returns the last entry that
// both have, and whether the other records go on after it. It fails if either lacks the entries
// around that one.
func (r *Reader) LastCommon(other *Reader) (entry uint64, more bool, err error) {
	first := max(r.shelf.first(), other.shelf.first())
	last := min(r.end, other.end)
	if first > last {
		return 0, false, errors.New("it has no entry in common with this replica's records")
	}
	// A position has a checksum over all earlier entries, so equal ones come before all others.
	entry = last - uint64(sort.Search(int(last-first), func(n int) bool {
		equal, _ := r.shelf.compareAt(other.shelf, last-uint64(n))
		return equal
	}))
	equal, _ := r.shelf.compareAt(other.shelf, entry)
	_, nextIsKnown := r.shelf.compareAt(other.shelf, entry+1)
	more = other.end > entry
	if !equal || more && !nextIsKnown {
		return 0, false, fmt.Errorf("it cannot be compared with this replica's records after entry %d", entry)
	}
	return entry, more, nil
}

// first is the entry before the oldest one of the last stretch without a gap.
func (s *shelf) first() uint64 {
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

func (s *shelf) compareAt(other *shelf, entry uint64) (equal, known bool) {
	own, hasOwn := s.positionAt(entry)
	theirs, hasTheirs := other.positionAt(entry)
	known = hasOwn && hasTheirs
	return known && own == theirs, known
}

func (s *shelf) positionAt(entry uint64) (consensus.Position, bool) {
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

// GivenUp reports whether a step is of a history that was given up before the step's command. The
// first place decides that, if it is a replica's directory. So a folder of the old history shows
// even if the replica no longer has any entry to compare it with.
func (r *Reader) GivenUp(s *Step) bool {
	return HistoryAt(r.shelf.histories, s.Market.Index()).After(s.History)
}
