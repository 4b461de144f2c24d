package ws

// recordKind is an event of the channel full.
type recordKind uint8

const (
	received recordKind = 1 + iota
	opened
	matched
	filled   // done, reason filled
	canceled // done, reason canceled
	changed
	tradeCancelled
)

// record is one event of the channel full: fixed size, no pointers, so that the ring is nothing for
// the collector to walk.
type record struct {
	// prev is the number of the product's record before in the ring, 0 if there is none.
	prev     uint64
	sequence uint64
	time     int64 // ns since the Unix epoch
	// order is the order's number (the resting one's of a match), taker that of the order that came
	// in. Of a tradeCancelled, order is the match number that was cancelled, and so it is of the
	// match that corrects it.
	order, taker uint64
	trade        uint64
	// size of the order, or of the match; what is left of an order that is done; of a change the
	// new one, and before the old one; of a tradeCancelled what is left of the trade, and before
	// what it had.
	size, before uint64
	price        uint32
	locate       uint16
	kind         recordKind
	side         byte // B or S; of a match the resting order's
	orderKind    idKind
	takerKind    idKind
	// begins is the product's first event of its command.
	begins bool
	// unpriced is an order that came in and rested nowhere: the feed does not tell its limit.
	unpriced bool
	// auction is the match of a whole auction, or the change of an order by its fill there.
	auction bool
}

// ofTrades tells whether the channel matches has the event too.
func (r *record) ofTrades() bool { return r.kind == matched || r.kind == tradeCancelled }

const ringPiece = 512

// ring keeps the last records of the whole market, numbered from 1.
type ring struct {
	// It grows in pieces: copying all of it would keep a processor for up to 100 ms.
	pieces []*[ringPiece]record
	bound  int
	next   uint64 // number of the next record
}

func makeRing(bound int) ring { return ring{bound: max(bound, 1), next: 1} }

// add keeps a record, in the place of the oldest if there are too many, and gives its number.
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

// at gives a record by number, nil if it is gone or never was.
func (r *ring) at(n uint64) *record {
	if n == 0 || n >= r.next || r.next-n > uint64(r.bound) {
		return nil
	}
	at := (n - 1) % uint64(r.bound)
	return &r.pieces[at/ringPiece][at%ringPiece]
}
