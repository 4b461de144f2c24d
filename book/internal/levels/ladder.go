package levels

import (
	"math/bits"

	"exchange/book/internal/table"
)

// Ladder holds the price levels of one side of one instrument. The levels form a linked list that
// begins at Best, and matching uses only that list.
//
// A radix tree finds the level at a given price, and the next better level when a new level is
// added. The tree is indexed by the price's key (KeyOf). Each node has up to 64 children, and uses
// six bits of the key, which we call a digit. The tree is only as high as the current prices
// require. For example, if all prices lie in one aligned block of 4,096 ticks, a search visits at
// most two nodes, however large the prices are.
//
// The tree's shape depends only on the current prices: no node is empty, and the root is a leaf or
// has at least two children. So a restored market has as many free nodes as the original market.
type Ladder struct {
	// base is one of the keys that the root covers. The field outside masks the high bits that all
	// keys under the root have in common. The root covers a key if that key equals base in those
	// bits.
	base, outside uint64
	// The field reach gives the best price without a read of the best level. It is the bitwise
	// complement of that level's key, or 0 if the tree is empty.
	reach  uint64
	root   uint32
	height uint32
	shift  uint32 // the position in a key of the six bits that select a child of the root
	Best   uint32
	// Levels counts the levels in the tree. The field hidden counts the levels that have only
	// hidden orders (shown.go).
	Levels, hidden uint32
}

const (
	digitBits  = 6
	digitMask  = 1<<digitBits - 1
	ladderWays = 1 << digitBits
	// LadderHeight is the greatest height of a ladder's tree. Such a tree covers all int64 prices.
	LadderHeight = (64 + digitBits - 1) / digitBits
)

// touchedNodes is how many nodes newNodePool writes to, so that the first orders cause no page
// faults in the table of nodes.
const touchedNodes = 1 << 10

// node is a node of a ladder's tree. The field present has one bit for each child that exists. The
// field hidden has one bit for each child that leads only to levels without visible orders. The
// children of a leaf are indexes of levels, and the children of any other node are indexes of
// nodes.
type node struct {
	present, hidden uint64
	child           [ladderWays]uint32
}

type nodePool struct {
	nodes []node
	free  []uint32
	kept  int // the number of free nodes that the market's limit on nodes makes unusable; see Store.KeepNodes
}

// newNodePool returns a pool of n nodes, plus a reserve of 2*LadderHeight nodes, which is enough
// for any one insertion. With the reserve, a restored market can insert its last order even if it
// uses all n nodes.
func newNodePool(n int, old nodePool) nodePool {
	n += 2 * LadderHeight
	p := nodePool{nodes: table.Make(n+1, old.nodes), free: make([]uint32, n)}
	for i := range p.free {
		p.free[i] = uint32(n - i)
	}
	clear(p.nodes[:min(n, touchedNodes)])
	return p
}

// hasRoom reports whether there are enough nodes for a new level at any price, without using the
// pool's reserve (see newNodePool).
func (p *nodePool) hasRoom() bool { return len(p.free)-p.kept >= 4*LadderHeight }

// hasRoomWithReserve reports whether there are enough nodes for a new level at any price, if the
// reserve (see newNodePool) may be used too. The parameter kept is the number of free nodes that
// must stay unused.
func (p *nodePool) hasRoomWithReserve(kept int) bool { return len(p.free)-kept >= 2*LadderHeight }

func (p *nodePool) take() uint32 {
	if len(p.free) == 0 {
		panic(table.Outgrown("limits.orders"))
	}
	n := p.free[len(p.free)-1]
	p.free = p.free[:len(p.free)-1]
	return n
}

// release returns a node to the pool. The caller must empty the node before the next take.
func (p *nodePool) release(n uint32) { p.free = append(p.free, n) }

// find returns the index of the level with a key, or 0 if there is no such level.
func (p *nodePool) find(l *Ladder, key uint64) uint32 {
	return p.nodes[p.leaf(l, key)].child[key&digitMask]
}

// setHeight sets the tree's height, which must be at least 1, and the fields derived from it.
func (l *Ladder) setHeight(height uint32) {
	l.height, l.shift, l.outside = height, digitBits*(height-1), ^uint64(0)<<(digitBits*height)
}

// leaf returns the index of the leaf that covers a key, or 0 if the tree has no such leaf.
func (p *nodePool) leaf(l *Ladder, key uint64) uint32 {
	if (key^l.base)&l.outside != 0 {
		return 0
	}
	n := l.root
	for shift := l.shift; shift != 0; shift -= digitBits {
		n = p.nodes[n].child[key>>(shift&63)&digitMask] // node 0 has no children, so n stays 0 after a miss
	}
	return n
}

// insert adds a level under a key that is not yet in the tree. It returns the next better level, or
// 0 if the new level is the best.
func (p *nodePool) insert(l *Ladder, key uint64, level uint32) (better uint32) {
	if key > ^l.reach {
		better = p.nextBetter(l, key)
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

// nextBetter returns the level with the highest key below key, which is the next better level. Such
// a level must exist, and key must not be in the tree.
func (p *nodePool) nextBetter(l *Ladder, key uint64) uint32 {
	// Find the deepest node on the key's path that has children with lower digits than the key's.
	nodes := p.nodes
	branch, branchShift, children := l.root, l.shift, nodes[l.root].present
	if (key^l.base)&l.outside == 0 {
		for n, shift := l.root, l.shift; ; shift -= digitBits {
			nd, d := &nodes[n], key>>(shift&63)&digitMask
			if before := nd.present & (1<<d - 1); before != 0 {
				branch, branchShift, children = n, shift, before
			}
			n = nd.child[d]
			if n == 0 {
				break
			}
		}
	}
	// Descend from the last of those children to a level, and always take the last child.
	for branch = nodes[branch].lastChild(children); branchShift != 0; branchShift -= digitBits {
		branch = nodes[branch].lastChild(nodes[branch].present)
	}
	return branch
}

// lastChild returns the child that belongs to the highest set bit in mask.
func (n *node) lastChild(mask uint64) uint32 { return n.child[(bits.Len64(mask)-1)&digitMask] }

// remove deletes a key from the tree, and frees the nodes that are no longer needed. The key must
// be in the tree.
func (p *nodePool) remove(l *Ladder, key uint64) {
	// Find the deepest node on the key's path that has more than one child. That node stays, and
	// the nodes below it on the path are freed.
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
	if stays == nil { // the key is the only one in the tree, so the root is a leaf
		nodes[l.root].removeChild(key & digitMask)
		p.release(l.root)
		*l = Ladder{reach: l.reach, Best: l.Best}
		return
	}
	n := stays.removeChild(key >> (staysShift & 63) & digitMask)
	for shift := staysShift; shift != 0; {
		shift -= digitBits
		p.release(n)
		n = nodes[n].removeChild(key >> (shift & 63) & digitMask)
	}
	// While the root is not a leaf and has only one child, that child becomes the root.
	for nd := &nodes[l.root]; l.shift != 0 && nd.present&(nd.present-1) == 0; nd = &nodes[l.root] {
		d, shift := uint64(bits.TrailingZeros64(nd.present))&digitMask, l.shift&63
		p.release(l.root)
		l.root, l.base = nd.removeChild(d), l.base&^(digitMask<<shift)|d<<shift
		l.setHeight(l.height - 1)
	}
}

// removeChild removes the node's child with the index digit, and returns that child.
func (n *node) removeChild(digit uint64) (child uint32) {
	child, n.child[digit] = n.child[digit], 0
	n.present, n.hidden = n.present&^(1<<digit), n.hidden&^(1<<digit)
	return child
}
