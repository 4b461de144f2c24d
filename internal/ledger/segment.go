package ledger

import (
	"math"
	"slices"
	"sort"

	"exchange/book"
	"exchange/consensus"
)

// segment has the items that some entries of one day have made. It begins as a draft in memory, and
// becomes a file when the day ends or the draft is full.
type segment struct {
	head
	// slot is its bit in each keyState.
	slot  int
	draft *draft // nil: it is a file
}

// head is what stays in memory of a file.
type head struct {
	From, To edge
	// Ranges are by list, and by whether the items are late.
	Ranges [lists][2]itemRange
	// TimesFall: an operator has set the time back, so the items of a key are not ordered by time.
	TimesFall bool
	// The file's index has so many Blocks, and begins at the byte Index.
	Index, Blocks int64
}

// edge describes the market between two entries.
type edge struct {
	Entry                 consensus.Position
	Command, Order, Match uint64 // the last ones
	Time, DayBegan        int64
	Funds                 bool // there may be ledger rows before it
}

func edgeOf(at consensus.Position, m *book.Market) edge {
	return edge{at, m.Index(), book.LastOrderID(m), m.LastMatch(), m.Time(), m.DayBegan(), book.AccountsOf(m).InUse()}
}

// highest returns a place that no item of a list exceeds before the edge.
func (e *edge) highest(l list) place {
	switch l {
	case rows, transfers:
		return place{e.Command, math.MaxUint32}
	case fills:
		return place{2*e.Match + 1, 0}
	case endedOrders:
		return place{e.Order, 0}
	}
	return place{e.Order, math.MaxUint64}
}

// itemRange has the lowest and the highest place and time of some items. The zero value has none.
type itemRange struct {
	First, Last  place
	Began, Ended int64
}

func (r *itemRange) add(at place, time int64) {
	if *r == (itemRange{}) {
		*r = itemRange{at, at, time, time}
	}
	if at.before(r.First) {
		r.First = at
	}
	if r.Last.before(at) {
		r.Last = at
	}
	r.Began, r.Ended = min(r.Began, time), max(r.Ended, time)
}

// draft has the items of a segment that is not written yet.
type draft struct {
	items []byte
	runs  map[*keyState]*run
	// unsorted has the runs that have got an item out of order.
	unsorted []*run
}

// run has the offsets of a key's items in a draft. Readers see them in the order of their places.
// Between add and sort, only the first so many are sorted and stay where they are.
type run struct {
	offsets []uint32
	sorted  int
}

func (d *draft) at(offset uint32) item { return firstItem(d.items[offset:]) }

// countBefore returns how many of some sorted items lie before a place.
func (d *draft) countBefore(offsets []uint32, at place) int {
	return sort.Search(len(offsets), func(i int) bool { return !d.at(offsets[i]).place().before(at) })
}

func (d *draft) add(k *keyState, it item) {
	r := d.runs[k]
	if r == nil {
		r = new(run)
		d.runs[k] = r
	}
	whole := r.sorted == len(r.offsets)
	if r.sorted > 0 && it.place().before(d.at(r.offsets[r.sorted-1]).place()) {
		r.sorted = d.countBefore(r.offsets[:r.sorted], it.place())
	}
	if whole && r.sorted == len(r.offsets) {
		r.sorted++
	} else if whole {
		d.unsorted = append(d.unsorted, r)
	}
	r.offsets = append(r.offsets, uint32(len(d.items)))
	d.items = append(d.items, it...)
}

func (d *draft) sort() {
	for _, r := range d.unsorted {
		slices.SortFunc(r.offsets[r.sorted:], func(a, b uint32) int { return d.at(a).place().compare(d.at(b).place()) })
		r.sorted = len(r.offsets)
	}
	d.unsorted = d.unsorted[:0]
}

// scan offers a search the items of a key, in its direction.
func (d *draft) scan(k *keyState, s *search) {
	offsets := d.runs[k].offsets
	offsets = offsets[:d.countBefore(offsets, s.high)]
	offsets = offsets[d.countBefore(offsets, s.low):]
	for _, offset := range inOrder(offsets, s.rising) {
		if !s.offer(d.at(offset), false) {
			return
		}
	}
}
