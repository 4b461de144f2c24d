package trades

import (
	"sort"

	"exchange/book/internal/state"
)

// MaxFormerFields is how many FormerFields a day can have.
const MaxFormerFields = 1 << 18

// FormerFields records the optional fields that an order had in its earlier trades, before a
// request changed them. Snapshots store its bytes unchanged, so its layout is fixed.
type FormerFields struct {
	// Through is the newest match number at the time of the change.
	Order, Through uint64
	// Details is the number under which package book stores the fields, or 0 if there were none.
	Details uint32
	// Filled is the order's filled quantity at the time of the change, and Cancels is the day's
	// count of trade cancels. While both stay the same, the order has had no further trade.
	Filled, Cancels uint32
	Participant     uint32
}

// FieldHistory has the FormerFields of one day, oldest first.
type FieldHistory struct {
	all []FormerFields
	// ofOrder has the indexes in all for each order id, and used counts the entries of each
	// participant. Both maps are derived from all, and are not stored.
	ofOrder map[uint64][]uint32
	used    map[uint32]int
}

// Len returns how many entries the history has.
func (h *FieldHistory) Len() int { return len(h.all) }

// HasRoom reports whether a participant may add an entry. A participant must have fewer entries
// than are still free, so it can get at most half of the room that the others have left.
func (h *FieldHistory) HasRoom(participant uint32) bool {
	return h.used[participant] < MaxFormerFields-len(h.all)
}

// Covers reports whether f is unnecessary, because its order has had no trade since the order's
// newest entry.
func (h *FieldHistory) Covers(f FormerFields) bool {
	entries := h.ofOrder[f.Order]
	if len(entries) == 0 {
		return false
	}
	newest := &h.all[entries[len(entries)-1]]
	return newest.Filled == f.Filled && newest.Cancels == f.Cancels
}

// Add appends an entry. The caller must have checked HasRoom.
func (h *FieldHistory) Add(f FormerFields) {
	if h.ofOrder == nil {
		h.ofOrder, h.used = map[uint64][]uint32{}, map[uint32]int{}
	}
	h.ofOrder[f.Order] = append(h.ofOrder[f.Order], uint32(len(h.all)))
	h.used[f.Participant]++
	h.all = append(h.all, f)
}

// At returns the details number that an order had in the trade with a match number. The result
// changed is false if the order's fields have not changed since that trade.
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
			state.Value(c, &h.all[i-1])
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
		sum = state.HashWords(sum, state.Words(&h.all[i])...)
	}
	return sum, true
}
