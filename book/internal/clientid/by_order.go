package clientid

import (
	"math/bits"

	"exchange/book/internal/table"
)

const (
	// searchedOutcomes is among how many of a table's last outcomes an order is found by its id. A
	// power of two.
	searchedOutcomes = 1 << 20
	// A table with indexedFrom outcomes indexes them as they come, indexedAtOnce at a time. So no
	// command indexes more than indexedFrom.
	indexedFrom, indexedAtOnce = 1 << 15, 1 << 8
)

// outcomeIndex has chains of a table's outcomes by order id, each from the newest to the oldest. A
// search brings it up to date. It is no part of the state.
type outcomeIndex struct {
	heads []uint32 // by the id's lowest bits
	older []uint32 // a ring, by the outcome's position
	next  int      // the position of the first outcome that is in no chain
}

// newOutcomeIndex makes an index for so many outcomes, in the memory of an old one if that fits.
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

// keepIndexed is called when an outcome has been added and filled.
func (t *Table) keepIndexed() {
	if n := len(t.outcomes); n >= indexedFrom && n-t.byOrder.next >= indexedAtOnce {
		t.index()
	}
}

// index brings the index up to date, and returns the position of the oldest outcome that it has.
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

// unchain takes an order's earlier outcome out of a chain, since no search gets beyond the newer
// one. Each request about an order of an older table copies its outcome (Store.AddOver), so a
// client could otherwise make a chain of any length.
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

// ofOrder is the outcome of the order with an id, nil if the table has none.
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

// OfOrder is the outcome of the order with an id, as far as it is in memory; nil: there is none.
// It is valid until the next call.
func (s *Store) OfOrder(id uint64) *Outcome {
	if r := s.now.ofOrder(id); r != nil {
		return r
	}
	return s.foreignCopy(s.sealed.ofOrder(id))
}

// OfOrder is Store.OfOrder for the earlier days.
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
	s.copy = r.foreign()
	return &s.copy
}

// SearchesAll tells whether OfOrder finds every order that has ended today.
func (s *Store) SearchesAll() bool {
	return len(s.forgotten) == 0 && len(s.now.outcomes) <= searchedOutcomes &&
		(s.sealed == nil || len(s.sealed.outcomes) <= searchedOutcomes)
}
