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
// cache misses. Only the lead of an order's first id, or of a mass cancel's id, is changed later.

// lead links a client order id to its order. It also links the id to the previous id of its
// family, which is a group of similar ids (see Key).
type lead struct {
	// The field member packs two values. The bits from memberShift on hold Key.Member, which
	// distinguishes this id within its family (a group of similar ids). The lower bits hold the
	// index in Table.leads of the family's previous id, or 0 if there is none.
	member uint32
	// The field order links the id to its order. It is one of these:
	//
	//   - 0, if the id has no such link.
	//   - The index in Table.leads of the order's first id. This is the normal case.
	//   - The order's slot, with the flag "located". Only the order's first id has this.
	//   - An index in Table.outcomes, with the flag "ended". Only the order's first id has this, or
	//     the id of a mass cancel whose answer is stored there.
	order uint32
}

const (
	// memberShift is the bit position of Key.Member in lead.member. MostIDs is the maximum count of
	// ids in a table, because an id's index must fit below those bits. Package book clamps its
	// Limits accordingly.
	memberShift = 26
	MostIDs     = 1<<memberShift - 1
	ended       = 1 << 31
	located     = 1 << 30
	// Amended is a flag in an order's Entry.Number. It means that a request has replaced or reduced
	// the order.
	Amended = 1 << 31
	// Resized is a flag in an order's Entry.Number. It means that the exchange has changed the
	// order's total quantity without a request, by a trade cancel or by self-trade prevention.
	Resized = 1 << 28
	// Tracked and Reassigned are flags in an order's Entry.Number, which last into later days. A
	// change of a Tracked order's account sets Reassigned. Other orders may have changed unnoticed.
	Tracked, Reassigned = 1 << 26, 1 << 27
	AccountFlags        = Tracked | Reassigned
	// changes has the flags that stay with an order when it gets another Entry.Number.
	changes = Amended | Resized | AccountFlags
	// forwarded is a special value of Outcome.Number. It means that the order has not ended, but
	// has moved to the next table of client order ids. The Outcome then holds only the key under
	// which that table has the order's id (see forwardTo).
	forwarded = 1 << 30
	// The flag elsewhere is set in the Number of an Outcome that was copied out of an older table
	// of ids.
	elsewhere = 1 << 29
	// numberMask removes the two top bits, which hold the flags "ended" and "located" in a lead,
	// and Amended in an Entry.Number. What remains is an index in Table.leads, an order's slot, or
	// an index in Table.outcomes. The mask keeps the other bits of changes, because a slot may
	// need them. So an Entry.Number must have those cleared separately.
	numberMask = 1<<30 - 1
)

// Outcome records how an order ended. Some of its fields have other meanings in the stored answer
// to a mass cancel (Store.KeepReport), and in the result of forwardTo. Snapshots and the files of
// older ids store its 64 bytes unchanged, so its layout is fixed.
type Outcome struct {
	Price     int64
	ID        uint64 // the order id, or 0 if the order was rejected
	Stop      int64  // the stop price, or 0 if the order had none
	Notional  int64
	Open, Qty uint32
	Details   uint32 // the number under which package book stores the order's optional fields
	Number    uint32 // the order's Entry.Number with its flags; 0 in the answer to a mass cancel
	// Why is the book.Reason for which the order ended or was rejected. It is 0 if the order was
	// filled, or was cancelled at its owner's request.
	Why  uint64
	Kind uint64 // the session, instrument, side and so on, packed by levels.Kind.Word
}

// addOutcome appends an outcome, and links an id to it. The parameter is that id's index in
// t.leads. addOutcome returns the outcome, and the caller must set all its fields.
func (t *Table) addOutcome(number uint32) *Outcome {
	n := len(t.outcomes)
	t.outcomes, t.leads[number&MostIDs].order = t.outcomes[:n+1], uint32(n)|ended
	return &t.outcomes[n]
}

// follow looks up the id that has the given index in t.leads. If the id's order has ended, follow
// returns its outcome. If the order is open and Locate was called for it, follow returns its slot.
// Otherwise it returns 0 and nil.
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

// foreign returns a copy of the outcome for use outside its own table. The index in Number has no
// meaning there, so the flag "elsewhere" replaces it.
func (r Outcome) foreign() Outcome {
	r.Why &= 0xff
	if r.Number != 0 && r.Number != forwarded {
		r.Number = r.Number&changes | elsewhere
	}
	return r
}

// Family returns the Key.Lo and Key.Hi that one group of similar ids (a family) shares. The
// parameter i is the family's index in the table, from 0.
func (t *Table) Family(i int) (lo uint64, hi uint32) { return t.blocks[i+1].lo, t.blocks[i+1].hi }

// EachOf calls f for the ids of one family (a group of similar ids), with the outcome that
// Table.Record returns for each. It skips the ids that Table.Record does not find. The parameter
// family is an index, as for Table.Family.
func (t *Table) EachOf(family int, f func(member uint8, r Outcome)) {
	b := &t.blocks[family+1]
	for n := b.last; n != 0; n = t.leads[n].member & MostIDs {
		k := Key{b.lo, b.hi, uint8(t.leads[n].member >> memberShift)}
		if r, found := t.record(n, k); found {
			f(k.Member, r)
		}
	}
}

// Record returns what must be stored on disk for a client order id. The table must be sealed, which
// means that it takes no more ids. r is the outcome of the id's order, or zero if there is none.
// found is false if there is nothing to store: the table lacks the id, or the id has been copied to
// the next table.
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
