package levels

import (
	"math/bits"

	"exchange/book/internal/table"
)

// Ladder finds the level of a price, and the level next better than a new one, for one side of one
// instrument. It is a radix tree of 64-way nodes over the price, as high as the prices present need
// and no higher: a book whose prices lie within 4,096 ticks of each other has two nodes on the way
// to a level, wherever those prices are in int64.
//
// Matching never looks here: it follows the levels' own links from Best.
//
// The tree's shape is a function of the prices present (no node is empty, the root has two children
// or is a leaf), so a restored market has the same number of nodes left as the one it was taken
// from.
type Ladder struct {
	// base is a key below the root: keys that agree with it in the bits that are outside are in the
	// tree's range.
	base, outside uint64
	// reach is the best level's key, inverted; 0 if there is no level.
	reach  uint64
	root   uint32
	height uint32
	shift  uint32 // where the root's digit is in a key
	Best   uint32
	// Levels counts the prices, and hidden those of them that show nothing (shown.go).
	Levels, hidden uint32
}

const (
	digitBits  = 6
	digitMask  = 1<<digitBits - 1
	ladderWays = 1 << digitBits
	// LadderHeight is the height of a tree over all of int64.
	LadderHeight = (64 + digitBits - 1) / digitBits
)

// touchedNodes are written to at the start, so that the first orders do not wait for their memory.
const touchedNodes = 1 << 10

// node has a bit for each child there is, and for each one that has only hidden levels. A leaf's
// children are levels, another node's are nodes.
type node struct {
	present, hidden uint64
	child           [ladderWays]uint32
}

type nodePool struct {
	nodes []node
	free  []uint32
	kept  int // of the free ones so many are beyond the bounds; negative: so many are missing
}

// newNodePool has, besides the n asked for, what one insertion may take, so that a restored market
// can put in its last order with all n taken.
func newNodePool(n int, old nodePool) nodePool {
	n += 2 * LadderHeight
	p := nodePool{nodes: table.Make(n+1, old.nodes), free: make([]uint32, n)}
	for i := range p.free {
		p.free[i] = uint32(n - i)
	}
	clear(p.nodes[:min(n, touchedNodes)])
	return p
}

// room tells whether any one new level is sure to find its nodes among the n asked for.
func (p *nodePool) room() bool { return len(p.free)-p.kept >= 4*LadderHeight }

// last tells whether any one new level is sure to find its nodes at all, when so many are kept.
func (p *nodePool) last(kept int) bool { return len(p.free)-kept >= 2*LadderHeight }

func (p *nodePool) take() uint32 {
	if len(p.free) == 0 {
		panic(table.Outgrown("limits.orders"))
	}
	n := p.free[len(p.free)-1]
	p.free = p.free[:len(p.free)-1]
	return n
}

// release gives back a node without children.
func (p *nodePool) release(n uint32) { p.free = append(p.free, n) }

// find is the level of key, 0 if there is none.
func (p *nodePool) find(l *Ladder, key uint64) uint32 {
	return p.nodes[p.leaf(l, key)].child[key&digitMask]
}

// setHeight sets the height, from 1, and what follows from it.
func (l *Ladder) setHeight(height uint32) {
	l.height, l.shift, l.outside = height, digitBits*(height-1), ^uint64(0)<<(digitBits*height)
}

// leaf is the node that has, or would have, the level of a key, 0 if there is none.
func (p *nodePool) leaf(l *Ladder, key uint64) uint32 {
	if (key^l.base)&l.outside != 0 {
		return 0
	}
	n := l.root
	for shift := l.shift; shift != 0; shift -= digitBits {
		n = p.nodes[n].child[key>>(shift&63)&digitMask] // node 0 has no children
	}
	return n
}

// insert adds a level under a key that is not there, and returns the level next better, 0 if the
// new one is the best.
func (p *nodePool) insert(l *Ladder, key uint64, level uint32) (better uint32) {
	if key > ^l.reach {
		better = p.before(l, key)
	}
	if l.height == 0 {
		l.root, l.base = p.take(), key
		l.setHeight(1)
	}
	nodes := p.nodes
	for (key^l.base)&l.outside != 0 {
		r, d := p.take(), l.base>>((l.shift+digitBits)&63)&digitMask
		nodes[r].present, nodes[r].child[d] = 1<<d, l.root
		if nodes[l.root].allHidden() {
			nodes[r].hidden = 1 << d
		}
		l.root = r
		l.setHeight(l.height + 1)
	}
	nd := &nodes[l.root]
	for shift := l.shift; shift != 0; shift -= digitBits {
		d := key >> (shift & 63) & digitMask
		if nd.child[d] == 0 {
			nd.present |= 1 << d
			nd.child[d] = p.take()
		}
		nd = &nodes[nd.child[d]]
	}
	nd.present |= 1 << (key & digitMask)
	nd.child[key&digitMask] = level
	return better
}

// before is the level next better than a key that the tree has not. There must be one.
func (p *nodePool) before(l *Ladder, key uint64) uint32 {
	// The lowest node on the key's way that has children before it, and these.
	nodes := p.nodes
	aside, asideShift, children := l.root, l.shift, nodes[l.root].present
	if (key^l.base)&l.outside == 0 {
		for n, shift := l.root, l.shift; ; shift -= digitBits {
			nd, d := &nodes[n], key>>(shift&63)&digitMask
			if before := nd.present & (1<<d - 1); before != 0 {
				aside, asideShift, children = n, shift, before
			}
			n = nd.child[d]
			if n == 0 {
				break
			}
		}
	}
	for aside = nodes[aside].last(children); asideShift != 0; asideShift -= digitBits {
		aside = nodes[aside].last(nodes[aside].present)
	}
	return aside
}

// last is the child of the highest of some bits.
func (n *node) last(of uint64) uint32 { return n.child[(bits.Len64(of)-1)&digitMask] }

// remove takes out a key that is there.
func (p *nodePool) remove(l *Ladder, key uint64) {
	// The lowest node on the way that has other children stays; those below it go.
	var stays *node
	var staysShift uint32
	nodes := p.nodes
	for n, shift := l.root, l.shift; ; shift -= digitBits {
		nd := &nodes[n]
		if nd.present&(nd.present-1) != 0 {
			stays, staysShift = nd, shift
		}
		if shift == 0 {
			break
		}
		n = nd.child[key>>(shift&63)&digitMask]
	}
	if stays == nil { // the root is a leaf
		nodes[l.root].takeOut(key & digitMask)
		p.release(l.root)
		*l = Ladder{reach: l.reach, Best: l.Best}
		return
	}
	n := stays.takeOut(key >> (staysShift & 63) & digitMask)
	for shift := staysShift; shift != 0; {
		shift -= digitBits
		p.release(n)
		n = nodes[n].takeOut(key >> (shift & 63) & digitMask)
	}
	// A root with a single child goes too.
	for nd := &nodes[l.root]; l.shift != 0 && nd.present&(nd.present-1) == 0; nd = &nodes[l.root] {
		d, shift := uint64(bits.TrailingZeros64(nd.present))&digitMask, l.shift&63
		p.release(l.root)
		l.root, l.base = nd.takeOut(d), l.base&^(digitMask<<shift)|d<<shift
		l.setHeight(l.height - 1)
	}
}

// takeOut takes a child from a node, and gives it.
func (n *node) takeOut(digit uint64) (child uint32) {
	child, n.child[digit] = n.child[digit], 0
	n.present, n.hidden = n.present&^(1<<digit), n.hidden&^(1<<digit)
	return child
}
