package trades

import "exchange/book/internal/state"

// Change records a trade cancel or a correction. A trade and its corrections form a chain. The
// chain keeps the time of its first trade, and that trade's position in the sequence of trades.
// Snapshots store a Change's bytes unchanged, so its layout is fixed.
type Change struct {
	// Original and Time are the match number and the time of the chain's first trade.
	Original uint64
	Time     int64
	// Match, Price and Qty describe the new trade of a correction. They are 0 for a trade cancel.
	Match      uint64
	Price, Qty int64
}

// AddChange records a trade cancel or a correction. The market calls it only from cluster version
// 14 on. Before that version, a correction counts as a new trade, not in place of the original.
func (s *Store) AddChange(c Change) {
	if s.changeOf == nil {
		s.changeOf = map[uint64]int{}
	}
	s.changeOf[c.Original] = len(s.changes)
	if c.Match != 0 {
		s.changeOf[c.Match] = len(s.changes)
	}
	s.changes = append(s.changes, c)
}

// Origin returns the match number and the time of the original trade that a trade corrects,
// directly or through other corrections. For an original trade that was changed, it returns that
// trade's own values. If no change was recorded for the trade, it returns the given match number
// and the time 0.
func (s *Store) Origin(match uint64) (original uint64, time int64) {
	if i, changed := s.changeOf[match]; changed {
		return s.changes[i].Original, s.changes[i].Time
	}
	return match, 0
}

// Standing returns the price and the quantity with which t counts in prices and statistics. A
// correction counts in place of its original trade, so a corrected trade has the values of its
// newest correction. qty is 0 if t was cancelled, or if t is a correction that counts in place of
// its original.
func (s *Store) Standing(t *Trade) (price, qty int64) {
	if t.Cancelled == 0 && t.Code == 0 {
		return t.Price, int64(t.Qty)
	}
	return s.standingChanged(t)
}

func (s *Store) standingChanged(t *Trade) (price, qty int64) {
	switch i, changed := s.changeOf[t.Match]; {
	case changed && s.changes[i].Original == t.Match:
		return s.changes[i].Price, s.changes[i].Qty
	case changed || t.Cancelled != 0:
		return 0, 0
	}
	return t.Price, int64(t.Qty)
}

// CodeChanges writes or reads the changes that AddChange has recorded.
func (s *Store) CodeChanges(c *state.Codec) {
	for i := range state.Each[uint32](c, len(s.changes), MaxCancels, "changed trades") {
		if c.Reading {
			var read Change
			state.Value(c, &read)
			s.AddChange(read)
		} else {
			state.Value(c, &s.changes[i-1])
		}
	}
}
