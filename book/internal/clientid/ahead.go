package clientid

import "exchange/book/internal/table"

// askedTables records, for each array of a Table, how much of the array Store.Ahead has already
// listed for early page allocation.
type askedTables struct {
	blocks, behind, leads, outcomes, chains, orderHeads, orderLinks table.Asked
}

// Ahead appends to the list a the memory that the next client order ids will use, so that the
// caller can have its pages allocated early. This includes the start of the spare table, which
// becomes the table for new ids at the next call of Seal. Ahead leaves out memory that an earlier
// call has listed.
func (s *Store) Ahead(a table.Ahead) table.Ahead {
	a = s.present.ahead(a, s.present)
	if t := s.sealed; t != nil { // the previous table takes no new ids, but Store.Carry still appends to its outcomes
		a = table.Next(a, t.outcomes, len(t.outcomes), &t.asked.outcomes)
	}
	if s.spare != nil {
		a = s.spare.ahead(a, new(Table))
	}
	return a
}

// ahead appends to the list a the memory of t that will be written next, so that its pages can be
// allocated early. It takes the fill level of each array from the table counts. That is t itself,
// or an empty table if t will be cleared before its next use.
func (t *Table) ahead(a table.Ahead, counts *Table) table.Ahead {
	asked := &t.asked
	a = table.Next(a, t.blocks, counts.used, &asked.blocks)
	a = table.Next(a, t.nextBlock, counts.used, &asked.behind)
	a = table.Next(a, t.leads, counts.count, &asked.leads)
	a = table.Next(a, t.outcomes, len(counts.outcomes), &asked.outcomes)
	a = table.Next(a, t.chains.Heads, int(counts.chains.Count), &asked.chains)
	if len(counts.outcomes) >= indexedFrom/4 {
		a = table.Whole(a, t.byOrder.heads, &asked.orderHeads)
		a = table.Whole(a, t.byOrder.older, &asked.orderLinks)
	}
	return a
}
