package trades

import "exchange/book/internal/state"

// Change is a cancel or a correction. A trade and its corrections are a chain, which keeps the
// place and the time of its first trade. Snapshots have a Change as it lies in memory.
type Change struct {
	// Original is the match number of the chain's first trade, and Time is its time.
	Original uint64
	Time     int64
	// Match, Price and Qty are those of the new trade; 0: the change is a cancel.
	Match      uint64
	Price, Qty int64
}

// AddChange notes a change. Those that are not noted count at their own place.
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

// Origin returns the match number and the time of the first trade of a trade's chain. If the trade
// was never changed, it returns the trade's own number and 0.
func (s *Store) Origin(match uint64) (original uint64, time int64) {
	if i, changed := s.changeOf[match]; changed {
		return s.changes[i].Original, s.changes[i].Time
	}
	return match, 0
}

// Standing returns the price and the quantity that stand in a trade's place; qty 0: nothing does.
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

// CodeChanges writes or reads the changes.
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
