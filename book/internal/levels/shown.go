package levels

import "math/bits"

// A firm could fill one side of a book with price levels that have only hidden orders. A search for
// the next visible level must not walk over all of them. The levels of one side (a ladder) are
// indexed by a tree. Each node of that tree has a bit in node.hidden for each child that leads only
// to hidden levels. A ladder without such levels has no bits set, and spends no time on them.

func (n *node) allHidden() bool { return n.hidden == n.present }

// noteHidden is called after a price level was added to l, changed or removed. It updates l's count
// of the levels that have only hidden orders, and the bits for them in l's tree (node.hidden).
func (s *Store) noteHidden(l *Ladder, lv *Level) {
	if hidden := lv.Seen == 0 && lv.Count != 0; hidden && !lv.hidden {
		l.hidden, lv.hidden = l.hidden+1, true
	} else if !hidden && lv.hidden {
		l.hidden, lv.hidden = l.hidden-1, false
	}
	if key := KeyOf(lv.Ladder, lv.Price); (key^l.base)&l.outside == 0 {
		s.nodes.mark(l.root, l.shift, key, lv.hidden)
	}
}

// mark records in the tree whether the price level with the given key has only hidden orders, as
// the last parameter says. It updates node.hidden on the path from node n down to that level. It
// returns true if all levels below n have only hidden orders.
func (p *nodePool) mark(n, shift uint32, key uint64, hidden bool) bool {
	nd, digit := &p.nodes[n], key>>shift&digitMask
	if nd.child[digit] == 0 {
		hidden = false
	} else if shift != 0 {
		hidden = p.mark(nd.child[digit], shift-digitBits, key, hidden)
	}
	nd.hidden &^= 1 << digit
	if hidden {
		nd.hidden |= 1 << digit
	}
	return nd.allHidden()
}

// ShownFrom returns the index of the first level with a visible order, starting at the level with
// the given index and going towards worse prices. It returns 0 if there is no such level.
func (s *Store) ShownFrom(l *Ladder, index uint32) uint32 {
	if lv := &s.levels[index]; lv.hidden {
		return s.nodes.shownFrom(l.root, l.shift, KeyOf(lv.Ladder, lv.Price))
	}
	return index
}

// shownFrom returns the first level below node n that has a visible order and whose key is not
// lower than key. It returns 0 if there is none. It compares only the digits at bit position shift
// and below.
func (p *nodePool) shownFrom(n, shift uint32, key uint64) uint32 {
	nd, first := &p.nodes[n], key>>shift&digitMask
	for shown := nd.present &^ nd.hidden &^ (1<<first - 1); shown != 0; shown &= shown - 1 {
		digit := uint64(bits.TrailingZeros64(shown))
		if shift == 0 {
			return nd.child[digit]
		} else if digit != first {
			key = 0
		}
		if index := p.shownFrom(nd.child[digit], shift-digitBits, key); index != 0 {
			return index
		}
	}
	return 0
}

// ShowsNear reports whether a price level at the given price would share its leaf node in the
// ladder's tree with a level that has a visible order. If so, the level needs no new node. Hidden
// levels do not count, so that the answer does not reveal hidden orders.
func (s *Store) ShowsNear(instrument uint16, ladder uint8, price int64) bool {
	leaf := &s.nodes.nodes[s.nodes.leaf(&s.ladders[instrument][ladder], KeyOf(ladder, price))]
	return !leaf.allHidden()
}
