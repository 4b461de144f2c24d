package trades

import (
	"cmp"
	"math"
	"slices"

	"exchange/book/internal/state"
)

// The outcome of an ended order never changes, because it may already be on disk. So later trade
// cancels and corrections are stored as an Adjustment, which must be kept as long as the outcome.
// Only the current day's trades can be cancelled, so an order has an Adjustment on at most one day.

// Adjust adds a quantity and a value, which may be negative, to the Adjustment of the order with an
// order id.
func (s *Store) Adjust(order uint64, qty, notional int64) {
	i, found := findAdjustment(s.Adjustments, order)
	if !found {
		s.Adjustments = slices.Insert(s.Adjustments, i, Adjustment{Order: order})
	}
	a := &s.Adjustments[i]
	a.Qty, a.Notional = a.Qty+qty, a.Notional+notional
}

// AdjustmentOf returns the totals that Adjust has recorded for an order id, today or on a day that
// KeepAdjustments has kept. The result is zero if there are none.
func (s *Store) AdjustmentOf(order uint64) Adjustment {
	if i, found := findAdjustment(s.Adjustments, order); found {
		return s.Adjustments[i]
	}
	for _, day := range s.earlier {
		if i, found := findAdjustment(day, order); found {
			return day[i]
		}
	}
	return Adjustment{}
}

func findAdjustment(sorted []Adjustment, order uint64) (int, bool) {
	return slices.BinarySearchFunc(sorted, order, func(a Adjustment, order uint64) int {
		return cmp.Compare(a.Order, order)
	})
}

// KeepAdjustments must be called just before NewDay. It keeps the Adjustments of the given count of
// days, including the day that ends, and drops all older ones.
func (s *Store) KeepAdjustments(days int) {
	s.earlier = slices.Insert(s.earlier, 0, s.Adjustments)
	days = min(days, len(s.earlier))
	for days > 0 && len(s.earlier[days-1]) == 0 {
		days--
	}
	s.earlier = slices.Delete(s.earlier, days, len(s.earlier))
}

// EarlierSection returns the snapshot section with the Adjustments of past days.
func (s *Store) EarlierSection() state.Section {
	return state.Section{Name: "past adjustments", Empty: len(s.earlier) == 0, Code: func(c *state.Codec) {
		for i := range state.Each[uint8](c, len(s.earlier), math.MaxUint8, "days with adjusted orders") {
			codeAdjustments(c, state.Element(c, &s.earlier, i-1))
		}
	}}
}

func codeAdjustments(c *state.Codec, day *[]Adjustment) {
	for i := range state.Each[uint32](c, len(*day), 2*MaxCancels, "adjusted orders") {
		state.Value(c, state.Element(c, day, i-1))
	}
}
