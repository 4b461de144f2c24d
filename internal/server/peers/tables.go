package peers

import "exchange/book"

// The settings limits.orders and limits.client_ids give the sizes of a replica's tables. The leader
// makes the lowest settings among the voters the limits of the market. A non-voter never lowers
// these limits. If its tables are too small for them, it stops.

// noteTables stores the table sizes from another replica's answer, if the answer has them.
func (s *Monitor) noteTables(id int, tables book.Bounds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if tables != (book.Bounds{}) {
		s.tables[id] = tables
	}
}

// RoomOfAll returns the highest limits that fit into the tables of all voters that have answered.
// The second result is true if every voter has answered. The argument has the limits in effect, or
// the zero value for a new market. A running non-voter also counts if the limits in effect fit into
// its tables, because higher limits would stop it.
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
