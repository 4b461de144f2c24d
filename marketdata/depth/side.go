package depth

// Level is what rests at one price.
type Level struct {
	Price  uint32
	Shares uint64
	Orders int
}

// level is a queue of orders, oldest first.
type level struct {
	Level
	head, tail uint32
}

// side holds the levels of one side, the best one last, for most changes are near the best.
type side struct {
	buy    bool
	levels []level
}

// find gives the place of a price's level, and whether it is there.
func (s *side) find(price uint32) (int, bool) {
	flip := ^uint32(0) // makes better prices higher numbers
	if s.buy {
		flip = 0
	}
	i := 0
	for n := len(s.levels); n > 0; n /= 2 { // without a branch on prices, which could not be predicted
		worse := (int64(s.levels[i+n/2].Price^flip) - int64(price^flip)) >> 63
		i += int(worse) & (n - n/2)
	}
	return i, i < len(s.levels) && s.levels[i].Price == price
}

// enqueue puts an order at the end of its level's queue, and gives the level's shares.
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

// take takes shares off an order, and the order off the book when none are left. It gives the
// level's shares.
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
	if l.Orders--; l.Orders == 0 {
		s.levels = append(s.levels[:i], s.levels[i+1:]...)
	}
	o.remove(at)
	return left
}

// shares at a price.
func (s *side) shares(price uint32) uint64 {
	if i, there := s.find(price); there {
		return s.levels[i].Shares
	}
	return 0
}
