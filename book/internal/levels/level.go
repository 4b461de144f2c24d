package levels

// Level is one price in one of an instrument's ladders: its orders in the order in which they
// trade, between the levels next better and next worse. In the book, those that are shown stand
// before those that are hidden. Invariant: it has at least one order, Qty is the sum of their open
// quantities, Shown of what is seen of them; Head to LastSeen are the seen orders, Seen in number.
type Level struct {
	Price      int64
	Qty, Shown int64
	Stamp      uint64 // index of the command that last changed what is shown of it
	Count      uint32
	Tail       uint32
	Seen       uint32
	LastSeen   uint32
	Head       uint32
	// Better and Worse are the neighbouring levels; Worse also links free ones.
	Better, Worse uint32
	Ladder        uint8 // which of the instrument's
	hidden        bool  // it counts as a level that shows nothing
}

// An instrument has ten ladders that are numbered by what waits in them plus the side: the book;
// all-or-none orders, which others need not wait for; stops by their stop prices; the market
// orders of a call; and the orders that wait for the closing call. The last two kinds have the
// price 0.
//
// Three more ladders are queues of incoming orders of both sides: the order whose matching has
// paused, the stops that were reached, and other orders that are not matched yet. A queue is one
// level of the price 0. It takes no node, so there is always room for it.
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

// KeyOf orders the prices of a ladder best first; of stops the one that is reached first is best:
// the lowest buy, the highest sell.
func KeyOf(ladder uint8, price int64) uint64 {
	key := uint64(price) ^ 1<<63
	if (ladder^ladder>>2)&1 == 0 {
		return ^key
	}
	return key
}

// LevelAt is the level of a price in a ladder, 0 if there is none.
func (s *Store) LevelAt(instrument uint16, ladder uint8, price int64) uint32 {
	return s.nodes.find(&s.ladders[instrument][ladder], KeyOf(ladder, price))
}

// Enqueue puts an order behind those of its kind at a price of a ladder, making the level if it is
// the first there. stamp, here and below, becomes the level's if what is shown of it changes.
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
	behind := lv.Tail
	if shown := s.shown(slot, o, lv); shown != 0 {
		lv.Shown, lv.Seen, lv.Stamp = lv.Shown+int64(shown), lv.Seen+1, stamp
		behind, lv.LastSeen = lv.LastSeen, slot
	}
	s.insert(slot, o, lv, behind)
	if lv.Seen == 0 || l.hidden != 0 {
		s.noteHidden(l, lv)
	}
}

// shown is what an order adds to its level's Shown. Outside the book all orders count in full.
func (s *Store) shown(slot uint32, o *Order, lv *Level) uint32 {
	switch {
	case lv.Ladder >= AllOrNones:
		return o.Open
	case o.Marks&Unseen != 0:
		return 0
	}
	return s.Slice(slot)
}

// insert puts an order into a level's queue behind another (0: at the front).
func (s *Store) insert(slot uint32, o *Order, lv *Level, behind uint32) {
	link := &lv.Head
	if behind != 0 {
		link = &s.orders[behind].Next
	}
	o.Prev, o.Next, *link = behind, *link, slot
	if o.Next != 0 {
		s.orders[o.Next].Prev = slot
	} else {
		lv.Tail = slot
	}
}

// remove takes an order out of a level's queue.
func (s *Store) remove(slot uint32, o *Order, lv *Level) {
	s.orders[o.Prev].Next = o.Next // of slot 0 if there is none: nobody looks at those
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

// Dequeue takes an order out of its level, and the level out of its ladder if it was the last
// there. The order's fields keep their values.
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

// Lower takes a part off what an order has open, where it stands. Of an iceberg a fill takes what
// is shown, anything else first what is not. It returns by how much the level's Shown fell.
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

// Refresh shows the next part of an iceberg, at the back of those that are seen at its price.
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

// IsStopped tells whether a ladder has stops.
func IsStopped(ladder uint8) bool { return ladder&^1 == Stopped }

// PriceIn is the price of an order's level in a ladder.
func PriceIn(ladder uint8, limit, stop int64) int64 {
	switch {
	case ladder >= AtMarket:
		return 0
	case ladder >= Stopped:
		return stop
	}
	return limit
}

// addLevel makes a level that has no orders yet, and links it with its neighbours.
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

// queueLevel is the only level of a queue, which it makes if the queue is empty.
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
