package clientid

import "exchange/book/internal/table"

// Ahead adds the memory that the next ids take, also after a Seal.
func (s *Store) Ahead(a table.Ahead) table.Ahead {
	a = s.now.ahead(a, s.now)
	if s.sealed != nil { // orders that are carried over leave an outcome there
		a = table.Next(a, s.sealed.outcomes, len(s.sealed.outcomes))
	}
	if s.spare != nil {
		a = s.spare.ahead(a, new(Table))
	}
	return a
}

// ahead adds the table's memory behind the counts of another.
func (t *Table) ahead(a table.Ahead, counts *Table) table.Ahead {
	a = table.Next(table.Next(a, t.blocks, counts.used), t.behind, counts.used)
	a = table.Next(table.Next(a, t.leads, counts.count), t.outcomes, len(counts.outcomes))
	a = table.Next(a, t.chains.Heads, int(counts.chains.Count))
	if len(counts.outcomes) >= indexedFrom/4 {
		a = table.Whole(table.Whole(a, t.byOrder.heads), t.byOrder.older)
	}
	return a
}
