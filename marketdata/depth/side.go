package depth

// Level has the total shares and the number of orders that rest at one price.
type Level struct {
	Price  uint32
	Shares uint64
	Orders int
}

// level is a Level with its queue of orders. head is the index of the oldest order, and tail is
// that of the newest.
type level struct {
	Level
	head, tail uint32
}

// side holds the price levels of one side of a book. The best level is last, because most changes
// are near the best price, and inserting near the end of a slice is cheap.
type side struct {
	buy    bool
	levels []level
}

// find returns the index of the level with this price, and whether that level exists. If it does
// not exist, the index is where it would be inserted.
func (s *side) find(price uint32) (int, bool) {
	flip := ^uint32(0) // for asks, XOR with flip makes a better price a higher number
	if s.buy {
		flip = 0
	}
	i := 0
	// This binary search does not branch on prices, because the processor could not predict such a
	// branch.
	for n := len(s.levels); n > 0; n /= 2 {
		worse := (int64(s.levels[i+n/2].Price^flip) - int64(price^flip)) >> 63
		i += int(worse) & (n - n/2)
	}
	return i, i < len(s.levels) && s.levels[i].Price == price
}

// enqueue adds the order with the given index to the end of its level's queue, and creates the
// level if necessary. It returns the level's new total of shares.
func (s *side) enqueue(o *orders, at uint32) uint64 {
	n := o.node(at)
	i, there := s.find(n.Price)
	if !there {
		s.levels = append(s.levels, level{})
		copy(s.levels[i+1:], s.levels[i:])
		s.levels[i] = level{Level: Level{Price: n.Price}, head: none, tail: none}
	}
	l := &s.levels[i]
	n.prev = l.tail
	if l.tail == none {
		l.head = at
	} else {
		o.node(l.tail).next = at
	}
	l.tail = at
	l.Shares += n.Shares
	l.Orders++
	return l.Shares
}

// take removes shares from the order with the given index, and removes the order if it has no
// shares left. It returns the shares that remain at the order's price level.
func (s *side) take(o *orders, at uint32, shares uint64) uint64 {
	n := o.node(at)
	i, _ := s.find(n.Price)
	l := &s.levels[i]
	n.Shares -= shares
	l.Shares -= shares
	left := l.Shares
	if n.Shares > 0 {
		return left
	}
	if n.prev == none {
		l.head = n.next
	} else {
		o.node(n.prev).next = n.next
	}
	if n.next == none {
		l.tail = n.prev
	} else {
		o.node(n.next).prev = n.prev
	}
	l.Orders--
	if l.Orders == 0 {
		s.levels = append(s.levels[:i], s.levels[i+1:]...)
	}
	o.remove(at)
	return left
}

// shares returns the total shares at a price, or 0 if there is no such level.
func (s *side) shares(price uint32) uint64 {
	if i, there := s.find(price); there {
		return s.levels[i].Shares
	}
	return 0
}
