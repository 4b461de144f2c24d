package peers

import "exchange/book"

// The settings limits.orders and limits.client_ids give the sizes of a replica's tables. The leader
// makes the lowest settings among the voters the limits of the market. A non-voter never lowers
// these limits. If its tables are too small for them, it stops.

// noteTables stores the sizes of another replica's tables of orders and client order ids.
func (s *Monitor) noteTables(id int, tables book.Bounds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tables[id] = tables
}

// RoomOfAll returns the highest limits on orders and client order ids that fit into the tables of
// this replica, and of every voter that has answered. The second result is true if every voter has
// answered.
//
// A running non-voter would stop if the limits were raised beyond its tables. So its tables count
// too, provided that they are large enough for inEffect. That argument has the limits in effect, or
// the zero value for a new market, in which case no non-voter counts.
func (s *Monitor) RoomOfAll(inEffect book.Bounds) (b book.Bounds, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b = s.tables[s.cfg.ID]
	all = true
	for _, m := range s.cfg.Current() {
		tables, answered := s.tables[m.ID]
		follows := s.answers[m.ID] && inEffect != book.Bounds{} && tables.Min(inEffect) == inEffect
		switch {
		case answered && (m.Votes() || follows):
			b = b.Min(tables)
		case m.Votes():
			all = false
		}
	}
	return b, all
}
