package ws

// recordKind is the type of an event of the WebSocket channel "full".
type recordKind uint8

const (
	received recordKind = 1 + iota
	opened
	matched
	filled   // sent as "done" with the reason "filled"
	canceled // sent as "done" with the reason "canceled"
	changed
	tradeCancelled
	listed
)

// record is one event of the WebSocket channel "full". It has no pointers, so the garbage collector
// does not scan the ring buffer of records.
type record struct {
	// prev is the ring position of the same product's previous record, or 0 if there is none.
	prev     uint64
	sequence uint64
	time     int64 // nanoseconds since the Unix epoch
	// order is the numeric part of the order id. In a match, it identifies the resting order, and
	// the field taker identifies the incoming order. In the match for a whole auction, both are the
	// match number. In a tradeCancelled event, and in the match that corrects that trade, order is
	// the match number of the cancelled trade.
	order, taker uint64
	trade        uint64
	// If front is not 0, the channel "full" names the visible order with this reference as the
	// match's maker, in place of the field order (see unseen.go).
	front uint64
	// size is the size of the order or the match. For an order that is done, it is the remaining
	// size. In a change of an order and in a trade cancel, it is the new size, and the field
	// "before" has the old size.
	size, before uint64
	price        uint32
	locate       uint16
	kind         recordKind
	side         byte // 'B' or 'S'; in a match, the side of the resting order
	orderKind    idKind
	takerKind    idKind
	// begins is true for the first of the events that one command has caused in this product.
	begins bool
	// unpriced is true for an incoming order that did not rest. The feed does not reveal the limit
	// price of such an order.
	unpriced bool
	// auction is true for an event about a whole auction, and for the change of an order that an
	// auction has filled.
	auction bool
	// unseen is true for the events around a match that has no visible maker (see unseen.go).
	unseen bool
	// asAsk is true for the match of an auction whose placeholder is a sell order (see unseen.go).
	asAsk bool
}

// ofTrades reports whether the event is also sent in the WebSocket channel "matches".
func (r *record) ofTrades() bool { return r.kind == matched || r.kind == tradeCancelled }

const ringPiece = 512

// ring keeps the most recent records of all products. Each record has a position, which counts from
// 1 and is never reused.
type ring struct {
	// The ring grows in blocks of ringPiece records, because copying one large slice could block a
	// processor for up to 100 ms.
	pieces []*[ringPiece]record
	bound  int
	next   uint64 // position of the next record
}

func makeRing(bound int) ring { return ring{bound: max(bound, 1), next: 1} }

// add stores a record, and returns its position. If the ring is full, the record overwrites the
// oldest record.
func (r *ring) add(rec *record) uint64 {
	n := r.next
	r.next++
	at := (n - 1) % uint64(r.bound)
	if at/ringPiece == uint64(len(r.pieces)) {
		r.pieces = append(r.pieces, new([ringPiece]record))
	}
	r.pieces[at/ringPiece][at%ringPiece] = *rec
	return n
}

// at returns the record at position n, or nil if that record was overwritten or does not exist.
func (r *ring) at(n uint64) *record {
	if n == 0 || n >= r.next || r.next-n > uint64(r.bound) {
		return nil
	}
	at := (n - 1) % uint64(r.bound)
	return &r.pieces[at/ringPiece][at%ringPiece]
}
