package levels

import (
	"cmp"

	"exchange/book/internal/clientid"
	"exchange/book/internal/table"
	"exchange/internal/prefetch"
)

// Store.byName is a hash table that finds open orders by session and client order id. Its chains
// are linked through Order.sameChain. Consecutive client order ids usually go into neighbouring
// chains, which saves cache misses.
const (
	// chainsPerOrder is how many chains the table has for each open order. With only one, almost
	// every second cancel would first read a wrong order, at the cost of a cache miss.
	chainsPerOrder = 2
	// joinShift says when the table shrinks: when it has more than 1<<joinShift chains for each
	// open order.
	joinShift = 3
)

// Find returns the slot of the session's open order whose current client order id is id. It returns
// 0 if there is no such order.
func (s *Store) Find(session uint16, id *clientid.ID) (slot uint32) {
	for slot = *s.byName.Head(clientid.ChainHash(session, id)); slot != 0; slot = s.orders[slot].sameChain {
		if o := &s.orders[slot]; clientid.Same(&o.Name, id) && o.Session == session {
			break
		}
	}
	return slot
}

// Rename changes an order's client order id, and updates the index.
func (s *Store) Rename(slot uint32, id *clientid.ID) {
	o := &s.orders[slot]
	s.unlinkName(slot, o)
	s.linkName(slot, o, o.Session, id)
}

// linkName sets an order's session and client order id, and adds the order to its hash chain. The
// order must not be in a chain already.
func (s *Store) linkName(slot uint32, o *Order, session uint16, id *clientid.ID) {
	clientid.Set(&o.Name, id)
	o.Session, s.owners[slot] = session, session
	o.hash = clientid.ChainHash(session, id)
	head := s.byName.Head(o.hash)
	o.sameChain, *head = *head, slot
	for s.byName.Short(chainsPerOrder * s.used) {
		prefetch.One(&s.orders[s.byName.Split(s.chainLink)].hash)
		s.indexAllIfLarge()
	}
}

// unlinkName removes an order from its hash chain. The order's Name does not change.
func (s *Store) unlinkName(slot uint32, o *Order) {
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

// linkNames adds a batch of restored orders to their hash chains. It first prefetches for the whole
// batch, so that the cache misses overlap. If an order has the same session and client order id as
// another order, linkNames stops and returns that order. Otherwise it returns nil.
func (s *Store) linkNames(slots []uint32) (duplicate *Order) {
	for _, slot := range slots {
		o := &s.orders[slot]
		o.hash = clientid.ChainHash(o.Session, &o.Name)
		prefetch.One(s.byName.Head(o.hash))
	}
	for _, slot := range slots {
		prefetch.One(&s.orders[*s.byName.Head(s.orders[slot].hash)].Name)
	}
	for _, slot := range slots {
		o := &s.orders[slot]
		if s.Find(o.Session, &o.Name) != 0 {
			return o
		}
		s.linkName(slot, o, o.Session, &o.Name)
	}
	return nil
}

// OlderFirst compares the orders in two slots by order id, so that the older order sorts first.
func (s *Store) OlderFirst(a, b uint32) int { return cmp.Compare(s.orders[a].ID, s.orders[b].ID) }
