package depth

// Order is a resting order in a book.
type Order struct {
	Ref    uint64
	Price  uint32
	Shares uint64
	Side   byte // B or S
	MPID   [4]byte
	// Timestamp is the time at which the order got its place in the queue, in nanoseconds since
	// midnight UTC.
	Timestamp uint64
}

// none is the index that stands for no order, like a nil pointer.
const none = ^uint32(0)

// node is an order with the indexes of its neighbours in the queue of its price level.
type node struct {
	Order
	locate     uint16
	prev, next uint32
}

// orders stores the resting orders of all books. Each order has an index, which is reused after the
// order is removed. The field "at" is a hash table from order references to indexes.
type orders struct {
	blocks []*[blockNodes]node // separate blocks, so that nodes never move when the storage grows
	used   uint32              // number of indexes that have ever been used
	free   []uint32
	at     places
}

// blockNodes is the number of nodes in one block. It is a power of two.
const blockNodes = 512

// node returns the node with the given index.
func (o *orders) node(at uint32) *node { return &o.blocks[at/blockNodes][at%blockNodes] }

func makeOrders() orders { return orders{at: makePlaces()} }

func (o *orders) add(locate uint16, order Order) uint32 {
	var at uint32
	if n := len(o.free); n > 0 {
		at, o.free = o.free[n-1], o.free[:n-1]
	} else {
		at = o.used
		if at%blockNodes == 0 {
			o.blocks = append(o.blocks, new([blockNodes]node))
		}
		o.used++
	}
	*o.node(at) = node{Order: order, locate: locate, prev: none, next: none}
	o.at.put(order.Ref, at)
	return at
}

func (o *orders) remove(at uint32) {
	o.at.remove(o.node(at).Ref)
	o.free = append(o.free, at)
}
