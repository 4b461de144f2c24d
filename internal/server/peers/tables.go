package peers

import "exchange/book"

// limits.orders and limits.client_ids say how large a replica's tables are. The leader brings the
// lowest settings among the replicas into effect.

// hasTables notes what another replica has room for.
func (s *Monitor) hasTables(id int, tables book.Bounds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if tables != (book.Bounds{}) {
		s.tables[id] = tables
	}
}

// RoomOfAll returns what the replicas that have answered have room for; all: every member has.
func (s *Monitor) RoomOfAll() (b book.Bounds, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b = s.tables[s.cfg.ID]
	all = true
	for _, m := range s.cfg.Current() {
		if tables, answered := s.tables[m.ID]; answered {
			b = b.Min(tables)
		} else {
			all = false
		}
	}
	return b, all
}
