package levels

import (
	"math/bits"

	"exchange/book/internal/table"
)

// SessionLists finds a session's open orders without looking at any other order. Each session has
// many lists, which the caller numbers, for example by instrument and side. A list has its orders
// in the sequence in which they were added. Snapshots do not store the lists.
type SessionLists struct {
	links []neighbours  // indexed by slot
	pages [][]*listPage // indexed by session, and then by the list's number divided by pageLists
	asked table.Asked
}

// neighbours has the slots before and after an order in its list, or 0 at the list's ends.
type neighbours struct{ older, newer uint32 }

const pageLists = 32

// listPage has the ends of consecutive lists. It is allocated when a session first uses one of
// these lists. Bit k of the field used is set if list k has orders.
type listPage struct {
	used uint32
	ends [pageLists]struct{ oldest, newest uint32 }
}

// NewSessionLists returns empty lists for a Store with the given number of resting orders. It
// reuses the table of the argument old if that has the right size.
func NewSessionLists(resting, sessions int, old *SessionLists) SessionLists {
	return SessionLists{links: table.Make(resting+2, old.links), pages: make([][]*listPage, sessions+1)}
}

// Add appends an order to a list.
func (s *SessionLists) Add(session uint16, list, slot uint32) {
	p := s.page(session, list)
	if p == nil {
		p = s.addPage(session, list)
	}
	ends, links := &p.ends[list%pageLists], s.links
	older := ends.newest
	ends.newest = slot
	links[slot] = neighbours{older: older}
	links[older].newer = slot // in an empty list, this writes to slot 0, which is harmless
	if older == 0 {
		ends.oldest = slot
		p.used |= 1 << (list % pageLists)
	}
}

// Unlink takes an order out from between its neighbours. If it returns true, the order was at an
// end of its list, and the caller must also call MoveEnds. The two steps are separate because most
// orders need only the first one, for which the caller need not compute the list's number.
func (s *SessionLists) Unlink(slot uint32) (atEnd bool) {
	links := s.links
	n := links[slot]
	links[n.older].newer = n.newer
	links[n.newer].older = n.older
	return n.older == 0 || n.newer == 0
}

// MoveEnds completes Unlink for an order that was at an end of its list.
func (s *SessionLists) MoveEnds(session uint16, list, slot uint32) {
	p, n := s.pages[session][list/pageLists], s.links[slot]
	ends := &p.ends[list%pageLists]
	if n.older == 0 {
		ends.oldest = n.newer
	}
	if n.newer == 0 {
		ends.newest = n.older
	}
	if ends.oldest == 0 {
		p.used &^= 1 << (list % pageLists)
	}
}

func (s *SessionLists) page(session uint16, list uint32) *listPage {
	if pages, at := s.pages[session], int(list/pageLists); at < len(pages) {
		return pages[at]
	}
	return nil
}

func (s *SessionLists) addPage(session uint16, list uint32) *listPage {
	p := new(listPage)
	for len(s.pages[session]) <= int(list/pageLists) {
		s.pages[session] = append(s.pages[session], nil)
	}
	s.pages[session][list/pageLists] = p
	return p
}

// First finds the session's first list with orders among the lists from..to, including both. It
// returns the list's number and the slot of its oldest order. The slot is 0 if all are empty.
func (s *SessionLists) First(session uint16, from, to uint32) (list, slot uint32) {
	pages := s.pages[session]
	for list = from; list <= to && int(list/pageLists) < len(pages); list += pageLists - list%pageLists {
		p := pages[list/pageLists]
		if p == nil || p.used>>(list%pageLists) == 0 {
			continue
		}
		list += uint32(bits.TrailingZeros32(p.used >> (list % pageLists)))
		if list <= to {
			return list, p.ends[list%pageLists].oldest
		}
	}
	return 0, 0
}

// Newer returns the slot of the next order in the same list, or 0 after the list's last order.
func (s *SessionLists) Newer(slot uint32) uint32 { return s.links[slot].newer }

// Ahead is like Store.Ahead. The argument used is the count of open orders.
func (s *SessionLists) Ahead(a table.Ahead, used int) table.Ahead {
	return table.Next(a, s.links, used, &s.asked)
}
