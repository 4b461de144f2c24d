package clientid

import "exchange/book/internal/table"

// askedTables says how much of each part of a Table Ahead has added.
type askedTables struct {
	blocks, behind, leads, outcomes, chains, orderHeads, orderLinks table.Asked
}

// Ahead adds the memory that the next ids take, also after a Seal, unless an earlier call has added
// it.
func (s *Store) Ahead(a table.Ahead) table.Ahead {
	a = s.now.ahead(a, s.now)
	if t := s.sealed; t != nil { // orders that are carried over leave an outcome there
		a = table.Next(a, t.outcomes, len(t.outcomes), &t.asked.outcomes)
	}
	if s.spare != nil {
		a = s.spare.ahead(a, new(Table))
	}
	return a
}

// ahead adds the table's memory behind the counts of another.
func (t *Table) ahead(a table.Ahead, counts *Table) table.Ahead {
	asked := &t.asked
	a = table.Next(a, t.blocks, counts.used, &asked.blocks)
	a = table.Next(a, t.behind, counts.used, &asked.behind)
	a = table.Next(a, t.leads, counts.count, &asked.leads)
	a = table.Next(a, t.outcomes, len(counts.outcomes), &asked.outcomes)
	a = table.Next(a, t.chains.Heads, int(counts.chains.Count), &asked.chains)
	if len(counts.outcomes) >= indexedFrom/4 {
		a = table.Whole(a, t.byOrder.heads, &asked.orderHeads)
		a = table.Whole(a, t.byOrder.older, &asked.orderLinks)
	}
	return a
}
