package trades

import (
	"sort"

	"exchange/book/internal/state"
)

// MaxFormerFields is how many FormerFields the history keeps.
const MaxFormerFields = 1 << 18

// FormerFields records the optional fields that an order had in its earlier trades, before a
// request changed them. Snapshots store its bytes unchanged, so its layout is fixed.
type FormerFields struct {
	// Through is the newest match number at the time of the change.
	Order, Through uint64
	// Details is the number under which package book stores the order's former optional fields, or
	// 0 if the order had none.
	Details uint32
	// These two fields let Covers detect that the order has not traded since this entry was made.
	// Filled is the order's filled quantity at that time. Cancels is the day's count of trade
	// cancels, which is needed because a trade cancel lowers a filled quantity again.
	Filled, Cancels uint32
	Participant     uint32
}

// FieldHistory has the newest FormerFields of one day.
type FieldHistory struct {
	// The slice all is a ring once it is full. The field oldest is the index of its oldest entry.
	all    []FormerFields
	oldest int
	// ofOrder has the indexes in all for each order id, and used counts the entries of each
	// participant. Both maps are derived from all, and are not stored.
	ofOrder map[uint64][]uint32
	used    map[uint32]int
}

// Len returns how many entries the history has.
func (h *FieldHistory) Len() int { return len(h.all) }

// HasRoom reports whether a participant may add an entry. It may while it has fewer entries than
// the history has free places. So one participant can take only about half of the room that the
// others have left.
func (h *FieldHistory) HasRoom(participant uint32) bool {
	return h.used[participant] < MaxFormerFields-len(h.all)
}

// Covers reports whether the history makes the new entry f unnecessary. That is so if f's order
// already has an entry, and has had no trade since its newest entry.
func (h *FieldHistory) Covers(f FormerFields) bool {
	entries := h.ofOrder[f.Order]
	if len(entries) == 0 {
		return false
	}
	newest := &h.all[entries[len(entries)-1]]
	return newest.Filled == f.Filled && newest.Cancels == f.Cancels
}

// at returns the entry with the index i, where 0 is the oldest entry.
func (h *FieldHistory) at(i int) *FormerFields { return &h.all[(h.oldest+i)%MaxFormerFields] }

// Reaches reports whether the history has all changes since the trade with the given match number.
func (h *FieldHistory) Reaches(match uint64) bool {
	return len(h.all) < MaxFormerFields || match > h.at(0).Through
}

// Add appends an entry. If the history is full, the entry takes the place of the oldest.
func (h *FieldHistory) Add(f FormerFields) {
	if h.ofOrder == nil {
		h.ofOrder, h.used = map[uint64][]uint32{}, map[uint32]int{}
	}
	place := len(h.all)
	if place < MaxFormerFields {
		h.all = append(h.all, f)
	} else {
		place = h.dropOldest()
		h.all[place] = f
	}
	h.ofOrder[f.Order] = append(h.ofOrder[f.Order], uint32(place))
	h.used[f.Participant]++
}

// dropOldest forgets the oldest entry, and returns its index in h.all.
func (h *FieldHistory) dropOldest() (place int) {
	place = h.oldest
	h.oldest = (place + 1) % MaxFormerFields
	old := &h.all[place]
	h.used[old.Participant]--
	h.ofOrder[old.Order] = h.ofOrder[old.Order][1:]
	if len(h.ofOrder[old.Order]) == 0 {
		delete(h.ofOrder, old.Order)
	}
	return place
}

// At looks up the optional fields that an order had at the time of the trade with the given match
// number. It returns the number under which package book stores those fields. The result changed is
// false if the history has no change of the order's fields since that trade.
func (h *FieldHistory) At(order, match uint64) (details uint32, changed bool) {
	entries := h.ofOrder[order]
	i := sort.Search(len(entries), func(i int) bool { return h.all[entries[i]].Through >= match })
	if i == len(entries) {
		return 0, false
	}
	return h.all[entries[i]].Details, true
}

// Code writes or reads the entries.
func (h *FieldHistory) Code(c *state.Codec) {
	for i := range state.Each[uint32](c, len(h.all), MaxFormerFields, "former fields of orders") {
		if c.Reading {
			var read FormerFields
			state.Value(c, &read)
			h.Add(read)
		} else {
			state.Value(c, h.at(i-1))
		}
	}
}

// hash adds the entries to the rolling hash sum. It gives up and returns false if stop returns
// true.
func (h *FieldHistory) hash(sum uint64, stop func() bool) (_ uint64, ok bool) {
	for i := range h.all {
		if i%state.ReadAtOnce == 0 && stop() {
			return 0, false
		}
		sum = state.HashWords(sum, state.Words(h.at(i))...)
	}
	return sum, true
}
