package peers

import "exchange/book"

// limits.orders and limits.client_ids say how large a replica's tables are. The leader brings the
// lowest settings among the voters into effect. A non-voter never lowers them: if it has no room
// for what is in effect, it stays out.

// hasTables notes what another replica has room for.
func (s *Monitor) hasTables(id int, tables book.Bounds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if tables != (book.Bounds{}) {
		s.tables[id] = tables
	}
}

// RoomOfAll returns what the voters that have answered have room for; all: every voter has. A
// non-voter that runs with room for the bounds in effect holds a raise back, which would end it.
// inEffect is the zero value for a new market.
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
