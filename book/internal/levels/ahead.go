package levels

import "exchange/book/internal/table"

// Ahead adds the memory that more open orders take.
func (s *Store) Ahead(a table.Ahead) table.Ahead {
	a = table.Next(table.Next(a, s.orders, s.used), s.terms, s.used)
	a = table.Next(table.Next(a, s.levels, s.used), s.owners, s.used)
	a = table.Next(table.Next(a, s.byName.Heads, int(s.byName.Count)), s.due, len(s.due))
	a = table.Next(a, s.nodes.nodes, len(s.nodes.nodes)-len(s.nodes.free))
	if s.byID.indexed != nil || s.used >= indexedFrom/4 {
		a = table.Next(table.Whole(a, s.byID.heads), s.byID.behind, s.used)
	}
	return a
}
