package levels

import "math"

// Store.due is a binary heap of the orders that end at a time: the earliest first, of one time the
// oldest order first. What comes off it does not depend on how it lies.

// NextDue is the order that expires first and its Expire; 0 and math.MaxInt64 if none does.
func (s *Store) NextDue() (slot uint32, at int64) {
	if len(s.due) == 0 {
		return 0, math.MaxInt64
	}
	return s.due[0], s.terms[s.due[0]].Expire
}

// SetExpire sets when an order with terms ends; 0: never.
func (s *Store) SetExpire(slot uint32, at int64) {
	t := &s.terms[slot]
	if i, last := int(t.due), len(s.due)-1; t.Expire != 0 {
		if s.due[i] != slot {
			panic("book: an order that expires is not where it says in the heap")
		}
		s.swap(i, last)
		s.due = s.due[:last]
		if i < last {
			s.sift(i)
		}
	}
	t.Expire = at
	if at != 0 {
		t.due, s.due = uint32(len(s.due)), append(s.due, slot)
		s.sift(int(t.due))
	}
}

// sift moves an order up or down to its place in the heap.
func (s *Store) sift(i int) {
	for ; i > 0 && s.before(i, (i-1)/2); i = (i - 1) / 2 {
		s.swap(i, (i-1)/2)
	}
	for child := 2*i + 1; child < len(s.due); i, child = child, 2*child+1 {
		if child+1 < len(s.due) && s.before(child+1, child) {
			child++
		}
		if !s.before(child, i) {
			return
		}
		s.swap(i, child)
	}
}

func (s *Store) before(i, j int) bool {
	a, b := s.due[i], s.due[j]
	if x, y := s.terms[a].Expire, s.terms[b].Expire; x != y {
		return x < y
	}
	return s.orders[a].ID < s.orders[b].ID
}

func (s *Store) swap(i, j int) {
	s.due[i], s.due[j] = s.due[j], s.due[i]
	s.terms[s.due[i]].due, s.terms[s.due[j]].due = uint32(i), uint32(j)
}
