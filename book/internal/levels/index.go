package levels

import (
	"cmp"
	"slices"

	"exchange/book/internal/clientid"
	"exchange/book/internal/table"
)

// Open orders are found by their client ids through chains that run through the orders. Ids that
// follow each other are in neighbouring chains.
const (
	// chainsPerOrder: with one, nearly every second cancel would look at an order that is not
	// meant, far away in memory.
	chainsPerOrder = 2
	// joinShift says when there are too many chains: for less than one order in 1<<joinShift.
	joinShift = 3
)

// Find is the open order of a session with an id, 0 if there is none.
func (s *Store) Find(session uint16, id *clientid.ID) (slot uint32) {
	for slot = *s.byName.Head(clientid.ChainHash(session, id)); slot != 0; slot = s.orders[slot].sameChain {
		if o := &s.orders[slot]; clientid.Same(&o.Name, id) && o.Session == session {
			break
		}
	}
	return slot
}

// Rename gives an order another id.
func (s *Store) Rename(slot uint32, id *clientid.ID) {
	o := &s.orders[slot]
	s.unname(slot, o)
	s.name(slot, o, o.Session, id)
}

// name gives an id to an order that has none.
func (s *Store) name(slot uint32, o *Order, session uint16, id *clientid.ID) {
	clientid.Set(&o.Name, id)
	o.Session, s.owners[slot] = session, session
	o.hash = clientid.ChainHash(session, id)
	head := s.byName.Head(o.hash)
	o.sameChain, *head = *head, slot
	for s.byName.Short(chainsPerOrder * s.used) {
		table.PrefetchOne(&s.orders[s.byName.Split(s.chainLink)].hash)
		s.indexAllIfLarge()
	}
}

// unname takes an order's id out of its chain. The id can still be read.
func (s *Store) unname(slot uint32, o *Order) {
	at := s.byName.Head(o.hash)
	for *at != slot {
		at = &s.orders[*at].sameChain
	}
	*at = o.sameChain
	if n := s.byName.Count; s.used < int(n>>joinShift) && n > table.FewestChains {
		s.byName.Join(s.chainLink)
	}
}

func (s *Store) chainLink(slot uint32) (hash uint32, next *uint32) {
	return s.orders[slot].hash, &s.orders[slot].sameChain
}

// nameAll puts restored orders into their chains, and waits for the memory of all at one time. It
// stops at an order whose id another one has, and returns that; nil: there is none.
func (s *Store) nameAll(slots []uint32) (twin *Order) {
	for _, slot := range slots {
		o := &s.orders[slot]
		o.hash = clientid.ChainHash(o.Session, &o.Name)
		table.PrefetchOne(s.byName.Head(o.hash))
	}
	for _, slot := range slots {
		table.PrefetchOne(&s.orders[*s.byName.Head(s.orders[slot].hash)].Name)
	}
	for _, slot := range slots {
		o := &s.orders[slot]
		if s.Find(o.Session, &o.Name) != 0 {
			return o
		}
		s.name(slot, o, o.Session, &o.Name)
	}
	return nil
}

// OfSession lists the slots of a session's open orders in dst, the oldest first; there are so many.
// A list for each session would slow down every order. So it reads the owners of all slots, which
// take a 64th of the orders' memory.
func (s *Store) OfSession(session uint16, open int, dst []uint32) []uint32 {
	dst = dst[:0]
	for slot := 0; len(dst) < open; slot++ {
		next := slices.Index(s.owners[slot:s.linked+1], session)
		if next < 0 {
			panic("book: a session has fewer open orders than it counts")
		}
		slot += next
		if s.Find(session, &s.orders[slot].Name) == uint32(slot) {
			dst = append(dst, uint32(slot))
		} else {
			s.owners[slot] = 0 // its order has ended
		}
	}
	slices.SortFunc(dst, s.OlderFirst)
	return dst
}

// OlderFirst compares two orders by their ids.
func (s *Store) OlderFirst(a, b uint32) int { return cmp.Compare(s.orders[a].ID, s.orders[b].ID) }
