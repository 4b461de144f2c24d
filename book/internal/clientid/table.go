package clientid

import (
	"math"
	"math/bits"
	"sync/atomic"
	"unsafe"

	"exchange/book/internal/state"
	"exchange/book/internal/table"
)

// Table has client ids and the outcomes of their orders. Clients number their orders, so ids that
// follow each other lie together: an id is split into a family (all of it but the last digit or
// two) and a member (those digits), and one block has 64 bits for a family's members. So ids in
// sequence take half a byte each, and some hundred of them one look into memory; ids without any
// order take 40 bytes, and a look each.
//
// Blocks lie in the order in which their families came, and are found by chains. Nothing is deleted
// before the day ends. So only memory for the ids that there are is ever touched, and a new day
// clears none of it. A family is known by its last byte and 87 bits of a hash over session and the
// rest: among a million ids a day two families agree by chance once in 10^14 days.
type Table struct {
	blocks []block      // from 1
	behind []uint32     // by block: the next one in its chain, 0 if it is the last
	chains table.Chains // of blocks
	used   int          // blocks in use
	count  int          // ids
	// leads are what the ids lead to, in the order in which they were noted, from 1. numbered is
	// how many of the ids are numbers: those of OUCH orders that were replaced.
	leads    []lead
	numbered int
	outcomes []Outcome // in the order in which the orders ended, from 1
	older    []olderID
	byOrder  outcomeIndex
	asked    askedTables

	mark    uint64
	holders atomic.Int32
}

// Mark tells a sealed table from all others.
func (t *Table) Mark() uint64 { return t.mark }

// Hold changes the count of the goroutines that read a sealed table.
func (t *Table) Hold(more int32) { t.holders.Add(more) }

// block is a family, as snapshots have it. Invariant: seen is 0 in block 0 only, which is none's;
// orders has no bit that seen has not.
type block struct {
	lo     uint64
	hi     uint32
	last   uint32 // the number of the id that was noted last
	seen   uint64
	orders uint64 // those that are or were an order's
}

// olderID is an id of which a snapshot of the first format had only a hash.
type olderID struct {
	lo    uint64
	hi    uint32
	state State
}

// State is what is known of an id.
type State uint8

const (
	NeverSeen State = iota
	NotOrder        // an id of a request, or of an order that was refused
	WasOrder        // or is
)

// StoredBytes is the most that an id takes in a snapshot, IDBytes in memory: with a link and two
// chains.
const (
	StoredBytes = int64(unsafe.Sizeof(lead{}) + unsafe.Sizeof(Outcome{}) + unsafe.Sizeof(block{}))
	IDBytes     = StoredBytes + 3*4
)

// NewTable makes a table for so many ids of all kinds, in the memory of an old one if that fits.
func NewTable(size int, old *Table) *Table {
	if old == nil {
		old = new(Table)
	}
	n := size + 1
	t := &Table{blocks: table.Make(n, old.blocks), behind: table.Make(n, old.behind), chains: table.NewChains(n, old.chains),
		leads: table.Make(n, old.leads), outcomes: table.Make(n, old.outcomes[:cap(old.outcomes)]),
		byOrder: newOutcomeIndex(n, old.byOrder)}
	t.clear()
	return t
}

// firstChains are in use from the day's start. Most stay empty for millions of ids, so that a new
// family looks at no old block.
const firstChains = 1 << 18

// clear forgets all ids. What is behind the counts is written before it is read.
func (t *Table) clear() {
	t.chains.Reset(firstChains)
	t.used, t.count, t.numbered, t.outcomes, t.older = 0, 0, 0, t.outcomes[:1], nil
	t.byOrder.clear()
}

// Len is how many ids the table has, and Families in how many families.
func (t *Table) Len() int      { return t.count }
func (t *Table) Families() int { return t.used }

// size is how many ids the table has room for.
func (t *Table) size() int { return len(t.leads) - 1 }

// find is the block of an id's family, 0 if there is none, and what is known of the id.
func (t *Table) find(k Key, session uint16, id *ID) (at uint32, known State) {
	at = t.block(k)
	known = t.blocks[at].state(k.Member)
	if known == NeverSeen && t.older != nil {
		known = t.findOlder(session, id)
	}
	return at, known
}

// state is what is known of a family's member. It relies on the block's invariant.
func (b *block) state(member uint8) State {
	return State(b.seen>>(member&63)&1 + b.orders>>(member&63)&1)
}

// findOlder is needed until the day ends, and only in a market whose snapshot was that old.
func (t *Table) findOlder(session uint16, id *ID) State {
	a, b, c, d, e := words(id)
	lo, hi := hashTwice(a, b^uint64(session)*state.K4, c, d, e)
	for _, o := range t.older {
		if o.lo == lo && o.hi == uint32(hi) {
			return o.state
		}
	}
	return NeverSeen
}

// familyHash gives neighbouring chains to most families that differ in their last byte only.
func familyHash(lo uint64, hi uint32) uint32 {
	return uint32(state.Fold(lo^salt[0], uint64(hi>>lastBits)^salt[1])) + hi&31
}

// home is the head of the chain that has a key's family.
func (t *Table) home(k Key) *uint32 { return t.chains.Head(familyHash(k.Lo, k.Hi)) }

// block is that of a key's family, 0 if there is none.
func (t *Table) block(k Key) (at uint32) {
	return t.along(*t.home(k), k)
}

// along is block for the chain that begins at a block.
func (t *Table) along(at uint32, k Key) uint32 {
	for ; at != 0; at = t.behind[at] {
		if b := &t.blocks[at]; b.lo == k.Lo && b.hi == k.Hi {
			break
		}
	}
	return at
}

// begin makes the block of a family that has none.
func (t *Table) begin(k Key) uint32 {
	t.used++
	at, head := uint32(t.used), t.home(k)
	t.blocks[at] = block{lo: k.Lo, hi: k.Hi}
	t.behind[at], *head = *head, at
	if t.chains.Short(t.used) {
		t.foreseeBlock(t.chains.Split(func(at uint32) (uint32, *uint32) {
			return familyHash(t.blocks[at].lo, t.blocks[at].hi), &t.behind[at]
		}))
	}
	k.Hi++ // the next family of ids that count up
	t.foreseeBlock(*t.home(k))
	return at
}

// foreseeBlock prefetches a block, which may be as old as the day.
func (t *Table) foreseeBlock(at uint32) {
	table.Prefetch(unsafe.Pointer(&t.blocks[at]), unsafe.Pointer(&t.behind[at]))
}

// add notes an id that find did not, in the block that it gave, and returns the id's number. The
// id leads to the order with a number, or with itself to a new one.
func (t *Table) add(at uint32, k Key, known State, order uint32) (number uint32) {
	if t.count == t.size() {
		panic(table.Outgrown("limits.client_ids"))
	}
	if at == 0 {
		at = t.begin(k)
	}
	t.count++
	number = uint32(t.count)
	if order == itself {
		order = number
	}
	b := &t.blocks[at]
	b.seen |= 1 << (k.Member & 63)
	b.orders |= uint64(known-NotOrder) << (k.Member & 63)
	t.leads[number] = lead{member: uint32(k.Member)<<memberShift | b.last, order: order & lastNumber}
	b.last = number
	return number
}

// itself is no number of an order.
const itself = math.MaxUint32

// number is under which number an id was noted, 0 if it was not.
func (t *Table) number(k Key) (n uint32) {
	b := &t.blocks[t.block(k)]
	if b.seen>>k.Member&1 == 0 {
		return 0
	}
	// The leads of a family mostly lie close together, with one of a request between two, and each
	// is found through the next only.
	const line = 8
	for at := int(b.last); at > max(0, int(b.last)-2*bits.OnesCount64(b.seen>>k.Member)); at -= 2 * line {
		table.Prefetch(unsafe.Pointer(&t.leads[at]), unsafe.Pointer(&t.leads[max(at-line, 0)]))
	}
	for n = b.last; n != 0 && t.leads[n].member>>memberShift != uint32(k.Member); {
		n = t.leads[n].member & MostIDs
	}
	return n
}
