package levels

import "math/bits"

// A firm may fill a side with levels that have only hidden orders. So the ladder's tree marks its
// parts that show nothing, and the next shown level is found without a walk over them. A ladder
// without such levels has no marks, and pays nothing for them.

func (n *node) allHidden() bool { return n.hidden == n.present }

// noteHidden brings the marks up to date after a level was made, changed or removed.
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

// mark sets the marks on the way to a key, and reports whether the node shows nothing.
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

// ShownFrom is the first level of a ladder that shows something, from a level on; 0: there is none.
func (s *Store) ShownFrom(l *Ladder, index uint32) uint32 {
	if lv := &s.levels[index]; lv.hidden {
		return s.nodes.shownFrom(l.root, l.shift, KeyOf(lv.Ladder, lv.Price))
	}
	return index
}

// shownFrom is the first shown level below a node whose digits from there on are at least the
// key's.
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

// ShowsNear reports whether a ladder shows a level in the node that a price belongs to. A level at
// that price then needs no new node.
func (s *Store) ShowsNear(instrument uint16, ladder uint8, price int64) bool {
	leaf := &s.nodes.nodes[s.nodes.leaf(&s.ladders[instrument][ladder], KeyOf(ladder, price))]
	return !leaf.allHidden()
}
