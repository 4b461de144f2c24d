package records

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// Holdings says which entries a replica can give, so that no member leaves with the only copy of a
// day.
type Holdings struct {
	// Own are in its directory. Moved were moved elsewhere by an operator.
	Own   []Entries `json:"own"`
	Moved []Entries `json:"moved"`
	// Removed were too old, or did not fit. No other replica has to keep them.
	Removed []Entries `json:"removed,omitempty"`
}

// Entries are those from First to Last. The entries of a journal have no end.
type Entries struct {
	Session string `json:"session"`
	First   uint64 `json:"first_entry"`
	Last    uint64 `json:"last_entry"`
}

// Holdings looks at the disk. It reads the journal before the parts, as a Reader does.
func (k *Keeper) Holdings() (h Holdings, err error) {
	if view, unread := inspect(k.o.JournalDir); unread == nil {
		if bases := basesOf(view); len(bases) > 0 {
			h.Own = append(h.Own, Entries{bases[0].session, bases[0].at.Index + 1, math.MaxUint64})
		}
	}
	parts, err := findParts(k.dir())
	for _, p := range parts {
		if p.unreadable == nil && p.First <= p.Last {
			h.Own = append(h.Own, Entries{p.name(), p.First, p.Last})
		}
	}
	for _, g := range readGone(k.dir()) {
		switch {
		case g.First > g.Last:
		case g.MovedTo != "":
			h.Moved = append(h.Moved, Entries{g.Session, g.First, g.Last})
		default:
			h.Removed = append(h.Removed, Entries{g.Session, g.First, g.Last})
		}
	}
	return h, err
}

// OnlyHere returns the oldest entries of a replica that no other one has; false: there are none.
func (h Holdings) OnlyHere(others []Holdings) (only Entries, found bool) {
	elsewhere := slices.Clone(h.Moved)
	for _, other := range others {
		elsewhere = slices.Concat(elsewhere, other.Own, other.Moved)
	}
	byFirst := func(a, b Entries) int { return cmp.Compare(a.First, b.First) }
	slices.SortFunc(elsewhere, byFirst)
	for _, own := range slices.SortedFunc(slices.Values(h.Own), byFirst) {
		covered := own.First - 1
		for _, e := range elsewhere {
			if e.First <= covered+1 && covered < own.Last {
				covered = max(covered, e.Last)
			}
		}
		if covered < own.Last {
			return Entries{own.Session, covered + 1, own.Last}, true
		}
	}
	return Entries{}, false
}

// Lacking describes the entries that none of the replicas has or has had, by the days around them.
func Lacking(replicas []Holdings) (gaps []string) {
	var all []Entries
	for _, h := range replicas {
		all = slices.Concat(all, h.Own, h.Moved, h.Removed)
	}
	slices.SortFunc(all, func(a, b Entries) int { return cmp.Compare(a.First, b.First) })
	var before Entries
	for _, e := range all {
		if e.First-1 > before.Last {
			days := "the days up to " + e.Session
			if before.Last > 0 {
				days = "the days from " + before.Session + " to " + e.Session
			}
			gaps = append(gaps, fmt.Sprintf("entries %d to %d, of %s", before.Last+1, e.First-1, days))
		}
		if e.Last > before.Last {
			before = e
		}
	}
	return gaps
}
