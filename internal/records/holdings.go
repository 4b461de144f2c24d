package records

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// HoldingsKey is the query parameter that asks Keeper.Answer for the Holdings, as JSON.
const HoldingsKey = "holdings"

// Holdings lists the entries in a replica's records. Replicas exchange these lists to fill gaps,
// and to avoid removing the only copy of a day.
type Holdings struct {
	// Own lists the entries on the replica's own disk, and Moved the entries that an operator has
	// moved to an archive.
	Own   []Entries `json:"own"`
	Moved []Entries `json:"moved"`
	// Removed lists the entries that were deleted on purpose, by a setting or by the operator. No
	// other replica has to keep them.
	Removed []Entries `json:"removed,omitempty"`
	// Gaps lists the entries that are damaged or missing at present. They also appear in Moved if
	// their archive is only unmounted or unreadable.
	Gaps []Entries `json:"gaps,omitempty"`
	// Short says that the replica may soon remove some of its own entries to make room.
	Short bool `json:"short,omitempty"`
}

// Entries is the range of log entries from First to Last, inclusive. For a journal, which keeps
// growing, Last is math.MaxUint64.
type Entries struct {
	Session string `json:"session"`
	First   uint64 `json:"first_entry"`
	Last    uint64 `json:"last_entry"`
	// Until is the time of the last entry. It is zero for a journal, and in the answers of older
	// releases.
	Until time.Time `json:"until,omitzero"`
}

// coveredUpTo returns the highest index up to which the ranges contain every entry from first on.
// It returns first-1 if no range contains first.
func coveredUpTo(all []Entries, first uint64) uint64 {
	covered := first - 1
	for _, e := range slices.SortedFunc(slices.Values(all), byFirst) {
		if e.First-1 <= covered {
			covered = max(covered, e.Last)
		}
	}
	return covered
}

func covers(all []Entries, first, last uint64) bool { return coveredUpTo(all, first) >= last }

func byFirst(a, b Entries) int { return cmp.Compare(a.First, b.First) }

// readable returns the entries that the replica can send now. It leaves out moved days that have
// gaps, and the moved days of an older release, which cannot send them.
func (h Holdings) readable() []Entries {
	moved := slices.DeleteFunc(slices.Clone(h.Moved), func(e Entries) bool {
		return e.Until.IsZero() || slices.ContainsFunc(h.Gaps, func(g Entries) bool { return g.First <= e.Last && e.First <= g.Last })
	})
	return append(moved, h.Own...)
}

// Holdings lists the entries that this replica has. It reads the journal before the parts, so that
// it does not miss entries that move from the journal to a part meanwhile.
func (k *Keeper) Holdings() (h Holdings, err error) {
	// The shortage is read first. If it were read last, Trim could remove a listed part meanwhile,
	// and so end the shortage. The asking replica would then rely on a part that is gone.
	h.Short = k.Status().NearlyFull || !k.knownShortage().since.IsZero()
	if view, unread := inspect(k.o.JournalDir); unread == nil {
		if bases := basesOf(view); len(bases) > 0 {
			h.Own = append(h.Own, Entries{Session: bases[0].session, First: bases[0].at.Index + 1, Last: math.MaxUint64})
		}
	}
	s, err := beginInventory(k.o.JournalDir)
	s.scope.markDamaged(s.parts)
	for _, p := range s.intact() {
		if p.First <= p.Last {
			h.Own = append(h.Own, Entries{p.name(), p.First, p.Last, p.Until})
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, g := range k.gaps.shown {
		h.Gaps = append(h.Gaps, Entries{First: g.First, Last: g.Last})
	}
	for _, g := range s.tombstones {
		switch e := (Entries{g.Session, g.First, g.Last, g.Until}); {
		case g.First > g.Last || k.gaps.lostFromArchives[g]:
		case g.MovedTo != "" && g.First >= k.gaps.first:
			// A moved day before the beginning of the records counts as removed, because the
			// operator has deleted it.
			h.Moved = append(h.Moved, e)
		case g.Why == whyDiskShort && g.Last >= k.gaps.first:
			// The replica has relied on another copy, which must therefore still exist.
		default:
			h.Removed = append(h.Removed, e)
		}
	}
	return h, err
}

// OnlyHere returns the oldest range of entries that is only on this replica's disk. It returns
// false if every entry is also in an archive or at another replica.
func (h Holdings) OnlyHere(others []Holdings) (only Entries, found bool) {
	elsewhere := slices.Clone(h.Moved)
	for _, other := range others {
		elsewhere = slices.Concat(elsewhere, other.Own, other.Moved)
	}
	for _, own := range slices.SortedFunc(slices.Values(h.Own), byFirst) {
		if covered := coveredUpTo(elsewhere, own.First); covered < own.Last {
			own.First = covered + 1
			return own, true
		}
	}
	return Entries{}, false
}

// Lacking returns a description of each range of entries that no replica has, has moved or has
// removed. A description names the days before and after the range.
func Lacking(replicas []Holdings) (gaps []string) {
	var all []Entries
	for _, h := range replicas {
		all = slices.Concat(all, h.Own, h.Moved, h.Removed)
	}
	slices.SortFunc(all, byFirst)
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
