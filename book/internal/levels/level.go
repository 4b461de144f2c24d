package levels

// Level is the queue of the orders at one price, in order of priority. It belongs to a ladder,
// which is a list of levels sorted by price, such as one side of the book. In the InBook ladders,
// the visible orders come before the hidden orders. In the other ladders, all orders count as
// visible.
//
// Invariants:
//   - A level has at least one order.
//   - Qty is the sum of the open quantities, and Shown is the sum of the displayed quantities.
//   - The visible orders are those from slot Head to slot LastSeen, and Seen is their count.
type Level struct {
	Price      int64
	Qty, Shown int64
	Stamp      uint64 // the index of the last command that changed the level's displayed quantity
	Count      uint32
	Tail       uint32
	Seen       uint32
	LastSeen   uint32
	Head       uint32
	// Better and Worse are the indexes of the neighbouring levels, or 0 at the ends of the ladder.
	// Worse also links the free levels.
	Better, Worse uint32
	Ladder        uint8 // the number of the ladder that the level is in, such as InBook+side
	hidden        bool  // true if Ladder.hidden counts this level as having only hidden orders
}

// These constants number an instrument's ladders, which are its lists of price levels. The first
// five are pairs: add the side (0 for buy, 1 for sell) to get the number of a ladder.
//   - InBook has the order book.
//   - AllOrNones has the all-or-none orders, which an incoming order may skip.
//   - Stopped has the stops that have not triggered, by stop price.
//   - AtMarket has the market orders of a call phase, all at price 0.
//   - ForClose has the orders that wait for the closing call phase, all at price 0.
//
// The other three ladders are queues of incoming orders, with both sides together:
//   - Paused has the order whose matching continues in a later command.
//   - Elected has the stops that have triggered.
//   - Arrived has the other orders that have not been matched yet.
//
// A queue is a single level at price 0. It needs no ladder node, so there is always room for it.
const (
	InBook     = 0
	AllOrNones = 2
	Stopped    = 4
	AtMarket   = 6
	ForClose   = 8
	Paused     = 10
	Elected    = 11
	Arrived    = 12
	Ladders    = 13
)

// KeyOf converts a price to its sort key in a ladder (a sorted list of price levels). A lower key
// means a better price. In a ladder of stops, the best price is the one that triggers first: the
// lowest for buys, and the highest for sells.
func KeyOf(ladder uint8, price int64) uint64 {
	key := uint64(price) ^ 1<<63
	if (ladder^ladder>>2)&1 == 0 {
		return ^key
	}
	return key
}

// LevelAt returns the index of the level at a price in a ladder, or 0 if there is no such level. It
// does not find the levels of the queues Paused, Elected and Arrived.
func (s *Store) LevelAt(instrument uint16, ladder uint8, price int64) uint32 {
	return s.nodes.find(&s.ladders[instrument][ladder], KeyOf(ladder, price))
}

// Enqueue adds an order to the level at a price, and creates the level if necessary. A visible
// order goes after the last visible order, and a hidden order goes to the end. If the level's
// displayed quantity changes, Level.Stamp is set to the argument stamp.
func (s *Store) Enqueue(slot uint32, ladder uint8, price int64, stamp uint64) {
	o := &s.orders[slot]
	l, key := &s.ladders[o.Instrument][ladder], KeyOf(ladder, price)
	o.Level = s.nodes.find(l, key)
	if o.Level == 0 {
		o.Level = s.addLevel(l, key, ladder, price)
	}
	lv := &s.levels[o.Level]
	lv.Qty += int64(o.Open)
	lv.Count++
	prev := lv.Tail
	if shown := s.shown(slot, o, lv); shown != 0 {
		lv.Shown, lv.Seen, lv.Stamp = lv.Shown+int64(shown), lv.Seen+1, stamp
		prev, lv.LastSeen = lv.LastSeen, slot
	}
	s.insert(slot, o, lv, prev)
	if lv.Seen == 0 || l.hidden != 0 {
		s.noteHidden(l, lv)
	}
}

// shown returns how much an order adds to Level.Shown, the displayed quantity. For an order that is
// not in one of the two InBook ladders, such as a stop, this is always the whole open quantity.
func (s *Store) shown(slot uint32, o *Order, lv *Level) uint32 {
	switch {
	case lv.Ladder >= AllOrNones:
		return o.Open
	case o.Marks&Unseen != 0:
		return 0
	}
	return s.Slice(slot)
}

// insert links an order into a level's queue, after the order in the slot prev. If prev is 0,
// the order goes to the front.
func (s *Store) insert(slot uint32, o *Order, lv *Level, prev uint32) {
	link := &lv.Head
	if prev != 0 {
		link = &s.orders[prev].Next
	}
	o.Prev, o.Next, *link = prev, *link, slot
	if o.Next != 0 {
		s.orders[o.Next].Prev = slot
	} else {
		lv.Tail = slot
	}
}

// remove unlinks an order from a level's queue. It does not change the level's sums and counts.
func (s *Store) remove(slot uint32, o *Order, lv *Level) {
	s.orders[o.Prev].Next = o.Next // without a neighbour, this writes to slot 0, which is harmless
	s.orders[o.Next].Prev = o.Prev
	if lv.Head == slot {
		lv.Head = o.Next
	}
	if lv.Tail == slot {
		lv.Tail = o.Prev
	}
	if lv.LastSeen == slot {
		lv.LastSeen = o.Prev
	}
}

// Dequeue removes an order from its level, and removes the level if it becomes empty. The order's
// fields do not change. If the level's displayed quantity changes, Level.Stamp is set to the
// argument stamp.
func (s *Store) Dequeue(slot uint32, stamp uint64) {
	o := &s.orders[slot]
	lv := &s.levels[o.Level]
	s.remove(slot, o, lv)
	lv.Qty -= int64(o.Open)
	if shown := s.shown(slot, o, lv); shown != 0 {
		lv.Shown, lv.Seen, lv.Stamp = lv.Shown-int64(shown), lv.Seen-1, stamp
	}
	l := &s.ladders[o.Instrument][lv.Ladder]
	lv.Count--
	if lv.Count == 0 {
		s.removeLevel(l, o.Level)
	}
	if l.hidden != 0 || lv.Seen == 0 && lv.Count != 0 {
		s.noteHidden(l, lv)
	}
}

// Lower reduces an order's open quantity by the given number of lots, and the order keeps its place
// in the queue. For an iceberg, a fill reduces the displayed part, and any other reduction takes
// the hidden part first. Lower returns how much the level's displayed quantity fell. If it fell,
// Level.Stamp is set to the argument stamp.
func (s *Store) Lower(slot, off uint32, fill bool, stamp uint64) (seen uint32) {
	o := &s.orders[slot]
	lv := &s.levels[o.Level]
	before := s.shown(slot, o, lv)
	o.Open -= off
	lv.Qty -= int64(off)
	if t := &s.terms[slot]; o.Marks&HasTerms != 0 && t.Display != 0 && lv.Ladder < AllOrNones {
		if fill {
			t.Shown -= off
		}
		t.Shown = min(t.Shown, o.Open)
	}
	seen = before - s.shown(slot, o, lv)
	if seen > 0 {
		lv.Shown, lv.Stamp = lv.Shown-int64(seen), stamp
	}
	return seen
}

// Refresh displays the next part of an iceberg, and moves the order after the last visible order at
// its price.
func (s *Store) Refresh(slot uint32) {
	o, t := &s.orders[slot], &s.terms[slot]
	lv := &s.levels[o.Level]
	s.remove(slot, o, lv)
	lv.Shown -= int64(t.Shown)
	t.Shown = min(t.Display, o.Open)
	lv.Shown += int64(t.Shown)
	s.insert(slot, o, lv, lv.LastSeen)
	lv.LastSeen = slot
}

// IsStopped reports whether a ladder is one of the two that hold untriggered stops.
func IsStopped(ladder uint8) bool { return ladder&^1 == Stopped }

// PriceIn returns the price at which an order is queued in a ladder: its limit price, its stop
// price or 0, depending on the ladder.
func PriceIn(ladder uint8, limit, stop int64) int64 {
	switch {
	case ladder >= AtMarket:
		return 0
	case ladder >= Stopped:
		return stop
	}
	return limit
}

// addLevel creates an empty level, and links it between its neighbours in the ladder.
func (s *Store) addLevel(l *Ladder, key uint64, ladder uint8, price int64) (index uint32) {
	if ladder >= Paused {
		return s.queueLevel(l, ladder)
	}
	index = s.freeLevel
	lv := &s.levels[index]
	s.freeLevel = lv.Worse
	l.Levels++
	*lv = Level{Price: price, Ladder: ladder, Better: s.nodes.insert(l, key, index), Worse: l.Best}
	if lv.Better != 0 {
		lv.Worse, s.levels[lv.Better].Worse = s.levels[lv.Better].Worse, index
	} else {
		l.Best, l.reach = index, ^key
	}
	if lv.Worse != 0 {
		s.levels[lv.Worse].Better = index
	}
	return index
}

// queueLevel returns the single level of one of the queues of incoming orders: Paused, Elected or
// Arrived. It creates that level if the queue is empty.
func (s *Store) queueLevel(l *Ladder, ladder uint8) uint32 {
	if l.Best == 0 {
		l.Best, s.freeLevel = s.freeLevel, s.levels[s.freeLevel].Worse
		s.levels[l.Best] = Level{Ladder: ladder}
	}
	return l.Best
}

func (s *Store) removeLevel(l *Ladder, index uint32) {
	lv := &s.levels[index]
	if lv.Better != 0 {
		s.levels[lv.Better].Worse = lv.Worse
	} else {
		l.Best, l.reach = lv.Worse, 0
		if lv.Worse != 0 {
			l.reach = ^KeyOf(lv.Ladder, s.levels[lv.Worse].Price)
		}
	}
	if lv.Worse != 0 {
		s.levels[lv.Worse].Better = lv.Better
	}
	if lv.Ladder < Paused {
		l.Levels--
		s.nodes.remove(l, KeyOf(lv.Ladder, lv.Price))
	}
	lv.Worse, s.freeLevel = s.freeLevel, index
}
