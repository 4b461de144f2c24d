package clientid

import (
	"math/bits"

	"exchange/book/internal/table"
)

const (
	// searchedOutcomes is how many of a table's newest outcomes (ended orders) a search by order id
	// covers. It must be a power of two.
	searchedOutcomes = 1 << 20
	// A table with fewer than indexedFrom outcomes indexes them only when a search needs them. A
	// larger table indexes new outcomes in batches of indexedAtOnce. So no command has to index
	// more than indexedFrom outcomes.
	indexedFrom, indexedAtOnce = 1 << 15, 1 << 8
)

// outcomeIndex is a hash table that finds a table's outcomes by order id. Each chain runs from the
// newest outcome to the oldest. Every search first adds the outcomes that are missing. The index is
// not part of the replicated state.
type outcomeIndex struct {
	heads []uint32 // the position of each chain's newest outcome, indexed by the order id's lowest bits
	older []uint32 // for each outcome, the position of the next older one in its chain; a ring buffer
	next  int      // the position of the first outcome that has not been indexed
}

// newOutcomeIndex returns an empty index for the given number of outcomes. It reuses the memory of
// old if that has the right size.
func newOutcomeIndex(outcomes int, old outcomeIndex) outcomeIndex {
	size := min(searchedOutcomes, 1<<bits.Len(uint(outcomes)))
	return outcomeIndex{heads: table.Make(size, old.heads), older: table.Make(size, old.older)}
}

func (x *outcomeIndex) clear() {
	if x.next != 0 {
		clear(x.heads)
		x.next = 0
	}
}

// keepIndexed indexes the new outcomes of a large table, once a whole batch of them is waiting. It
// must be called after an outcome has been added and filled in.
func (t *Table) keepIndexed() {
	if n := len(t.outcomes); n >= indexedFrom && n-t.byOrder.next >= indexedAtOnce {
		t.index()
	}
}

// index adds the missing outcomes to the index. It returns the position of the oldest outcome that
// a search covers.
func (t *Table) index() (oldest int) {
	x, oldest := &t.byOrder, max(1, len(t.outcomes)-searchedOutcomes)
	mask := len(x.heads) - 1
	for at := max(x.next, oldest); at < len(t.outcomes); at++ {
		if r := &t.outcomes[at]; r.ID != 0 && r.Number != 0 && r.Number != forwarded {
			head := &x.heads[int(r.ID)&mask]
			if int(*head) >= oldest {
				t.unchain(head, r.ID, oldest)
			}
			x.older[at&mask], *head = *head, uint32(at)
		}
	}
	x.next = len(t.outcomes)
	return oldest
}

// unchain removes an order's earlier outcome from a hash chain, before a newer outcome of that
// order is added. A search would never reach the earlier outcome, but it would lengthen the chain.
// A client could exploit that, because each request about an order of an older table adds another
// copy of the order's outcome (Store.AddOver).
func (t *Table) unchain(link *uint32, id uint64, oldest int) {
	for older := t.byOrder.older; int(*link) >= oldest; {
		next := &older[int(*link)&(len(older)-1)]
		if t.outcomes[*link].ID == id {
			*link = *next
			return
		}
		link = next
	}
}

// ofOrder returns the outcome of the order with an order id. It returns nil if the table's newest
// searchedOutcomes outcomes do not include it, or if t is nil.
func (t *Table) ofOrder(id uint64) *Outcome {
	if t == nil || len(t.outcomes) <= 1 {
		return nil
	}
	x, oldest := &t.byOrder, t.index()
	mask := len(x.heads) - 1
	for at := int(x.heads[int(id)&mask]); at >= oldest; at = int(x.older[at&mask]) {
		if r := &t.outcomes[at]; r.ID == id {
			return r
		}
	}
	return nil
}

// OfOrder returns the outcome of the order with an order id, or nil if it finds none. It searches
// the current table, and then the previous table if that is still in memory (s.sealed). The result
// is valid until the next call.
func (s *Store) OfOrder(id uint64) *Outcome {
	if r := s.present.ofOrder(id); r != nil {
		return r
	}
	return s.foreignCopy(s.sealed.ofOrder(id))
}

// OfOrder is like Store.OfOrder, but searches the earlier days, newest first.
func (p *Past) OfOrder(id uint64) *Outcome {
	for i := range p.days {
		if r := p.days[i].OfOrder(id); r != nil {
			return p.days[i].foreignCopy(r)
		}
	}
	return nil
}

func (s *Store) foreignCopy(r *Outcome) *Outcome {
	if r == nil {
		return nil
	}
	s.outcomeCopy = r.foreign()
	return &s.outcomeCopy
}

// SearchesAll reports whether OfOrder can still search all of today's outcomes. It returns false
// once Forget has dropped a table from memory, or a table has more than searchedOutcomes outcomes.
func (s *Store) SearchesAll() bool {
	return len(s.forgotten) == 0 && len(s.present.outcomes) <= searchedOutcomes &&
		(s.sealed == nil || len(s.sealed.outcomes) <= searchedOutcomes)
}
