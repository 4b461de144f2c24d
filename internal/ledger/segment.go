package ledger

import (
	"math"
	"slices"
	"sort"

	"exchange/book"
	"exchange/consensus"
)

// segment holds the items that a range of log entries has produced within one trading day. A new
// segment keeps its items in a memtable. It is written to a file when the day ends or the memtable
// is full.
type segment struct {
	header
	// slot is the number of this segment's bit in the bitmaps partitionState.slots.
	slot int
	// memtable is nil once the segment has been written to a file.
	memtable *memtable
}

// header describes a segment. It is stored in the segment's file and also kept in memory, so that a
// search can skip the segment without opening the file.
type header struct {
	From, To boundary
	// Ranges holds the bounds of the segment's items. The first index is the list. The second index
	// is 1 for items with class.Late, and 0 for the others.
	Ranges [lists][2]itemRange
	// TimesFall is true if the items of some partition are not in time order. This happens when an
	// operator sets the market's time back.
	TimesFall bool
	// Index is the offset of the block index in the file, and Blocks is the number of blocks.
	Index, Blocks int64
}

// boundary describes the market at the start or the end of a segment.
type boundary struct {
	Entry consensus.Position
	// Command, Order and Match are the last command index, order id and match number so far.
	Command, Order, Match uint64
	Time, DayBegan        int64
	// Funds is true if the market uses funds, so that ledger rows may exist before the boundary.
	Funds bool
}

func boundaryOf(at consensus.Position, m *book.Market) boundary {
	return boundary{at, m.Index(), book.LastOrderID(m), m.LastMatch(), m.Time(), m.DayBegan(), book.AccountsOf(m).InUse()}
}

// highest returns an upper bound for the sort keys of a list's items before the boundary.
func (e *boundary) highest(l list) sortKey {
	switch l {
	case rows, transfers:
		return sortKey{e.Command, math.MaxUint32}
	case fills:
		return sortKey{2*e.Match + 1, 0}
	case endedOrders:
		return sortKey{e.Order, 0}
	}
	return sortKey{e.Order, math.MaxUint64}
}

// itemRange holds the lowest and highest sort key, and the earliest and latest time, of a set of
// items. The zero value describes the empty set.
type itemRange struct {
	First, Last  sortKey
	Began, Ended int64
}

func (r *itemRange) add(at sortKey, time int64) {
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

// memtable holds a segment's items in memory until the segment is written to a file.
type memtable struct {
	items []byte
	runs  map[*partitionState]*run
	// unsorted lists the runs that need sorting, because an item was added out of order.
	unsorted []*run
}

// run lists the offsets of one partition's items in a memtable. Queries always see the offsets
// ordered by sort key. While the builder adds a batch, only offsets[:sorted] are in their final
// order.
type run struct {
	offsets []uint32
	sorted  int
}

func (d *memtable) at(offset uint32) item { return firstItem(d.items[offset:]) }

// countBefore returns how many of the items at the given offsets have a sort key below the given
// key. The offsets must be ordered by sort key.
func (d *memtable) countBefore(offsets []uint32, at sortKey) int {
	return sort.Search(len(offsets), func(i int) bool { return !d.at(offsets[i]).sortKey().before(at) })
}

func (d *memtable) add(k *partitionState, it item) {
	r := d.runs[k]
	if r == nil {
		r = new(run)
		d.runs[k] = r
	}
	whole := r.sorted == len(r.offsets)
	if r.sorted > 0 && it.sortKey().before(d.at(r.offsets[r.sorted-1]).sortKey()) {
		r.sorted = d.countBefore(r.offsets[:r.sorted], it.sortKey())
	}
	if whole && r.sorted == len(r.offsets) {
		r.sorted++
	} else if whole {
		d.unsorted = append(d.unsorted, r)
	}
	r.offsets = append(r.offsets, uint32(len(d.items)))
	d.items = append(d.items, it...)
}

func (d *memtable) sort() {
	for _, r := range d.unsorted {
		slices.SortFunc(r.offsets[r.sorted:], func(a, b uint32) int { return d.at(a).sortKey().compare(d.at(b).sortKey()) })
		r.sorted = len(r.offsets)
	}
	d.unsorted = d.unsorted[:0]
}

// scan passes a partition's items to a search, in the search's direction, until the search needs no
// more items.
func (d *memtable) scan(k *partitionState, s *search) {
	offsets := d.runs[k].offsets
	offsets = offsets[:d.countBefore(offsets, s.high)]
	offsets = offsets[d.countBefore(offsets, s.low):]
	for _, offset := range inOrder(offsets, s.rising) {
		if !s.offer(d.at(offset), false) {
			return
		}
	}
}
