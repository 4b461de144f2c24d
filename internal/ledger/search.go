package ledger

import (
	"iter"
	"math"
	"slices"
)

// search finds the first items of a list in one direction. It takes them run by run. Once it has
// enough, it narrows its range to them, so that later segments are passed over unread.
type search struct {
	owner owner
	// wants selects the classes; nil: all.
	wants func(*class) bool
	// The items lie between the places low and high, and from the time from to before to.
	low, high place
	from, to  int64
	limit     int
	rising    bool
	// changed has the earliest and the latest time of the trades that cancels or amendments are
	// wanted of.
	changed [2]int64
	// If account is not empty, only its orders or fills are wanted.
	// The field passed counts those of other accounts.
	account []byte
	passed  int

	found []item
	// earlier is how many of them are from earlier runs.
	earlier int
}

// everything returns a search for all items of a list between two places.
func everything(who owner, low, high place) search {
	return search{owner: who, low: low, high: high, to: math.MaxInt64, limit: math.MaxInt, rising: true}
}

func inOrder[T any](all []T, rising bool) iter.Seq2[int, T] {
	if rising {
		return slices.All(all)
	}
	return slices.Backward(all)
}

// meets reports whether items in a range can be wanted.
func (s *search) meets(r *itemRange) bool {
	return s.low.before(r.Last) && r.First.before(s.high) && r.Ended >= s.from && r.Began < s.to && s.passed <= maxPassed
}

// beginsAbove reports whether the search begins at a higher place than that of an item. byTime says
// that items with higher places have no earlier times.
func (s *search) beginsAbove(at place, time int64, byTime bool) bool {
	if s.rising {
		return !s.low.before(at) || byTime && time < s.from
	}
	return at.before(s.high) && (!byTime || time < s.to)
}

// offer takes the next item of a run if it is wanted, and reports whether a later one can be.
func (s *search) offer(it item, byTime bool) (more bool) {
	at, time := it.place(), it.time()
	aboveLow, belowHigh := s.low.before(at), at.before(s.high)
	if aboveLow && belowHigh && time >= s.from && time < s.to {
		if s.passesOver(it) {
			return s.passed <= maxPassed
		}
		s.found = append(s.found, it)
		return len(s.found)-s.earlier < s.limit
	}
	if s.rising {
		return belowHigh && (!byTime || time < s.to)
	}
	return aboveLow && (!byTime || time >= s.from)
}

func (s *search) compare(a, b item) int {
	if s.rising {
		return a.place().compare(b.place())
	}
	return b.place().compare(a.place())
}

// endRun merges the items of a run with the earlier ones.
func (s *search) endRun() {
	if s.earlier > 0 && s.earlier < len(s.found) && s.compare(s.found[s.earlier-1], s.found[s.earlier]) > 0 {
		slices.SortFunc(s.found, s.compare)
	}
	s.found = s.found[:min(len(s.found), s.limit)]
	s.earlier = len(s.found)
	switch {
	case len(s.found) < s.limit:
	case s.rising:
		s.high = s.found[s.limit-1].place()
	default:
		s.low = s.found[s.limit-1].place()
	}
}

// needs reports whether the entries between two edges can have made an item that belongs among
// those found.
func (s *search) needs(from, to *edge) bool {
	l := s.owner.List
	switch {
	case l == cancels || l == amendments:
		return to.Time >= s.changed[0] && from.DayBegan <= s.changed[1] // a trade changes on its day
	case to.Command <= s.owner.Since, !s.low.before(to.highest(l)), to.Time < s.from:
		return false
	case l == endedOrders || l == fillsOfOrders:
		return true // an order of any age may have ended there, or traded
	}
	return (l == fills || to.Funds) && from.highest(l).before(s.high) && from.Time < s.to
}
