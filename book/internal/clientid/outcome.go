package clientid

// An order can have many ids: its first id, the ids of its replacements, and the ids of all other
// requests about it. Each of these ids must lead to the order, and later to its outcome, which
// records how the order ended. A table does this as follows:
//
//  1. Each new id gets the next table number, from 1. The element of Table.leads with that index is
//     the id's lead, which is its link to the order.
//  2. An order keeps the table number of its first id, in Entry.Number.
//  3. The lead of each later id has the order's table number.
//  4. When the order ends, its outcome is appended to Table.outcomes, and the lead of its first id
//     gets the outcome's position.
//
// Entering an order reads no lead and no outcome. Almost all writes are appends, which cause few
// cache misses. Only the lead of an order's first id is changed later.

// lead links an id to its order, and to the previous id of its family.
type lead struct {
	// member has the id's Key.Member in the bits from memberShift up. The lower bits have the table
	// number of the family's previous id, or 0 if there is none.
	member uint32
	// order is the table number of the order that the id refers to, or 0 if there is no such order.
	// In the lead of an order's first id, it can have two other forms: the order's slot with the
	// flag "located", or the position of the order's outcome with the flag "ended".
	order uint32
}

const (
	// memberShift is the bit position of the member in lead.member. MostIDs is the highest table
	// number, which must fit below those bits. Package book clamps its Limits accordingly.
	memberShift = 26
	MostIDs     = 1<<memberShift - 1
	ended       = 1 << 31
	located     = 1 << 30
	// Amended is a flag in an order's table number. It means that a request has changed the order's
	// client order id, price or quantity.
	Amended = 1 << 31
	// forwarded, as the Number of an Outcome, means that the order has not ended but was carried
	// over to the next table. The Outcome then only holds the key of the order's id (forwardTo).
	forwarded = 1 << 30
	// elsewhere is a flag in the Number of an Outcome that comes from another table than the
	// present one.
	elsewhere = 1 << 29
	// numberMask removes the flags "ended", "located" and Amended from a value. The result is a
	// table number, a slot or an outcome's position.
	numberMask = 1<<30 - 1
)

// Outcome records how an order ended. Snapshots and the files of older ids store its 64 bytes
// unchanged, so its layout is fixed.
type Outcome struct {
	Price     int64
	ID        uint64 // the order id, or 0 if the order was rejected
	Stop      int64  // the stop price, or 0 if the order had none
	Notional  int64
	Open, Qty uint32
	Details   uint32 // the number under which package book stores the order's optional fields
	Number    uint32 // the order's table number, possibly with Amended; 0 in the answer to a mass cancel
	// Why is the book.Reason for which the order ended or was rejected. It is 0 if the order was
	// filled, or was cancelled at its owner's request.
	Why  uint64
	Kind uint64 // the session, instrument, side and so on, packed by levels.Kind.Word
}

// addOutcome appends an outcome, and links the id with the given table number to it. It returns the
// outcome, and the caller must set all its fields.
func (t *Table) addOutcome(number uint32) *Outcome {
	n := len(t.outcomes)
	t.outcomes, t.leads[number&numberMask].order = t.outcomes[:n+1], uint32(n)|ended
	return &t.outcomes[n]
}

// follow looks up the id with the given table number. It returns the outcome of the id's order, or
// the order's slot if the order is open and Locate was called for it. Otherwise it returns 0 and
// nil.
func (t *Table) follow(number uint32) (slot uint32, over *Outcome) {
	to := t.leads[number].order
	if to != 0 && to&(ended|located) == 0 {
		to = t.leads[to].order
	}
	if to&ended != 0 {
		return 0, &t.outcomes[to&numberMask]
	} else if to&located != 0 {
		return to & numberMask, nil
	}
	return 0, nil
}

// forwardTo returns a special Outcome, which says that an order is still open and has moved to the
// next table. k is the key of the order's id in that table.
func forwardTo(k Key) Outcome {
	return Outcome{Number: forwarded, ID: k.Lo, Qty: k.Hi, Open: uint32(k.Member)}
}

// Next reports whether r only says that the order was carried over to the next table. If so, k is
// the key of the order's id in that table.
func (r *Outcome) Next() (k Key, ok bool) {
	return Key{r.ID, r.Qty, uint8(r.Open) & 63}, r.Number == forwarded
}

// foreign returns a copy of the outcome for use outside its own table. The table number has no
// meaning there, so the flag "elsewhere" replaces it.
func (r Outcome) foreign() Outcome {
	r.Why &= 0xff
	if r.Number != 0 && r.Number != forwarded {
		r.Number = r.Number&Amended | elsewhere
	}
	return r
}

// Family returns Key.Lo and Key.Hi of the table's family with index i. The first index is 0.
func (t *Table) Family(i int) (lo uint64, hi uint32) { return t.blocks[i+1].lo, t.blocks[i+1].hi }

// EachOf calls f for each id in a family that Record would find, with the outcome that Record would
// return. family is an index, as for Family.
func (t *Table) EachOf(family int, f func(member uint8, r Outcome)) {
	b := &t.blocks[family+1]
	for n := b.last; n != 0; n = t.leads[n].member & MostIDs {
		k := Key{b.lo, b.hi, uint8(t.leads[n].member >> memberShift)}
		if r, found := t.record(n, k); found {
			f(k.Member, r)
		}
	}
}

// Record returns what must be stored on disk for an id of a sealed table. r is the id's outcome, or
// zero if the id leads to no outcome. found is false if the table does not have the id, or if the
// id itself was carried over to the next table.
func (t *Table) Record(k Key) (r Outcome, found bool) {
	if n := t.number(k); n != 0 {
		return t.record(n, k)
	}
	return r, false
}

func (t *Table) record(number uint32, k Key) (Outcome, bool) {
	_, r := t.follow(number)
	if r == nil {
		return Outcome{}, true
	}
	next, ok := r.Next()
	return r.foreign(), !ok || next != k
}
