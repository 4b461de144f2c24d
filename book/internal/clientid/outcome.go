package clientid

// Each client id of the day leads to an order: the order's own first id, those that it gets by
// replacements, and those of all requests about it. What became of an order is kept too until the
// day ends. Nothing on the way of an order reads any of this, and it is written one behind the
// other, but for the end of an order, which is written to the lead of its first id:
//
//	ids are numbered as they are noted, from 1, and an order has the number of its first id (Entry.Number)
//	leads     by number: what the id leads to
//	outcomes  what became of the orders, as they ended

// lead is what an id leads to, and how it is found in its family.
type lead struct {
	// member is the id's place in its family, in the highest bits, and below that the number of the
	// family's id that was noted before it, 0 if there is none.
	member uint32
	// order is the number of the order that the id leads to, 0: none. Of the order's first id:
	// ended and the order's outcome, or located and its slot, or its own number.
	order uint32
}

const (
	// memberShift is where an id's place in its family lies in a lead, MostIDs the highest number
	// of an id: Limits are clamped so that there are no more.
	memberShift = 26
	MostIDs     = 1<<memberShift - 1
	ended       = 1 << 31
	located     = 1 << 30
	// Amended, in an order's number: it got another id, price or quantity by a request.
	Amended = 1 << 31
	// forwarded, in an outcome's number: it is no outcome, but says under which id an order went
	// on. elsewhere: the order's ids are not in the present table.
	forwarded = 1 << 30
	elsewhere = 1 << 29
	// lastNumber is above all numbers, slots and outcomes.
	lastNumber = 1<<30 - 1
)

// Outcome is what became of an order. Snapshots and the files of older ids have its eight words as
// they lie in memory.
type Outcome struct {
	Price     int64
	ID        uint64 // 0: the order was refused
	Stop      int64  // of one with terms, or one that was refused
	Notional  int64
	Open, Qty uint32
	Details   uint32 // number of what the owner said of it besides
	Number    uint32 // perhaps Amended; 0: this is the report of a mass cancel
	// Why it ended or was refused; 0: it was filled, or cancelled at its owner's request.
	Why  uint64
	Kind uint64 // session, instrument, side and so on, as the caller packs them
}

// conclude lets the id with a number lead to a new outcome, and returns that to be filled.
func (t *Table) conclude(number uint32) *Outcome {
	n := len(t.outcomes)
	t.outcomes, t.leads[number&lastNumber].order = t.outcomes[:n+1], uint32(n)|ended
	return &t.outcomes[n]
}

// follow is what the id with a number leads to: an open order that was located, an outcome, or
// nothing.
func (t *Table) follow(number uint32) (slot uint32, over *Outcome) {
	to := t.leads[number].order
	if to != 0 && to&(ended|located) == 0 {
		to = t.leads[to].order
	}
	if to&ended != 0 {
		return 0, &t.outcomes[to&lastNumber]
	} else if to&located != 0 {
		return to & lastNumber, nil
	}
	return 0, nil
}

func forwardTo(k Key) Outcome {
	return Outcome{Number: forwarded, ID: k.Lo, Qty: k.Hi, Open: uint32(k.Member)}
}

// Next is the key of the id under which the order went on, if the outcome says only that.
func (r *Outcome) Next() (k Key, ok bool) {
	return Key{r.ID, r.Qty, uint8(r.Open) & 63}, r.Number == forwarded
}

// foreign is the outcome as others than its table see it.
func (r Outcome) foreign() Outcome {
	r.Why &= 0xff
	if r.Number != 0 && r.Number != forwarded {
		r.Number = r.Number&Amended | elsewhere
	}
	return r
}

// Family is that of the table with an index, from 0.
func (t *Table) Family(i int) (lo uint64, hi uint32) { return t.blocks[i+1].lo, t.blocks[i+1].hi }

// EachOf calls f for the members of a family of which Record has a record.
func (t *Table) EachOf(family int, f func(member uint8, r Outcome)) {
	b := &t.blocks[family+1]
	for n := b.last; n != 0; n = t.leads[n].member & MostIDs {
		k := Key{b.lo, b.hi, uint8(t.leads[n].member >> memberShift)}
		if r, left := t.record(n, k); left {
			f(k.Member, r)
		}
	}
}

// Record is what a sealed table knows of an id; false: nothing, or the id itself was carried over.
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
