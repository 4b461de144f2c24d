package clientid

import (
	"math"
	"math/bits"
	"sync/atomic"
	"unsafe"

	"exchange/book/internal/state"
	"exchange/book/internal/table"
	"exchange/internal/prefetch"
)

// Table holds client order ids and the outcomes of their orders.
//
// Most clients number their orders consecutively, and the table takes advantage of that. It splits
// an id into two parts. The "member" is the last digit or two, and the "family" is the rest. One
// block stores a family, with a bit for each of up to 64 members. To detect duplicates among
// consecutive ids, the table therefore needs less than a byte for each id, and one cache miss for
// some hundred ids. Random ids need 40 bytes and one cache miss each.
//
// New blocks are appended, and hash chains find them. Nothing is deleted until the whole table is
// cleared. So the table touches only the memory that its ids need, and a new day does not have to
// clear the blocks.
//
// The table does not store the text of an id. It identifies a family by its last byte and by an
// 87-bit hash of the session and the other bytes. With a million ids a day, two families collide by
// chance about once in 10^14 days.
type Table struct {
	blocks    []block      // one block for each family, from index 1
	nextBlock []uint32     // for each block, the next block in its hash chain, or 0 at the end
	chains    table.Chains // the heads of the hash chains of blocks
	used      int          // how many blocks are in use
	count     int          // how many ids the table has
	// leads links each id to its order. It is indexed by the id's table number, which counts the
	// ids from 1 as they are added.
	leads []lead
	// numbered counts the ids that are OUCH UserRefNums. They have their own limit
	// (Store.AddNumber).
	numbered int
	outcomes []Outcome // appended as the orders end, from index 1
	older    []olderID
	byOrder  outcomeIndex
	asked    askedTables

	mark    uint64
	holders atomic.Int32
}

// Mark returns the value that identifies a table after Store.Seal has closed it to new ids. The
// value is the same on all replicas.
func (t *Table) Mark() uint64 { return t.mark }

// Hold adds its argument, which may be negative, to the count of goroutines that read a table that
// Store.Seal has closed to new ids. The Store does not reuse the table's memory while that count is
// above 0.
func (t *Table) Hold(more int32) { t.holders.Add(more) }

// block stores one family: up to 64 ids that differ only in their last digits. The fields seen and
// orders have one bit for each of these ids. Snapshots store a block's bytes unchanged, so its
// layout is fixed.
//
// Invariants: every bit in block.orders is also set in block.seen, and a block in use has at least
// one bit in block.seen. Block 0 stands for no family, and is all zero.
type block struct {
	lo     uint64
	hi     uint32
	last   uint32 // the index in Table.leads of the family's newest id
	seen   uint64
	orders uint64 // the ids that belong or belonged to an order
}

// olderID is an id that was restored from a snapshot of format 1. That format stored only a hash of
// the whole id, so the id cannot be put into a block.
type olderID struct {
	lo    uint64
	hi    uint32
	state State
}

// State says whether an id has been used, and for what.
type State uint8

const (
	NeverSeen State = iota
	NotOrder        // the id of a request, or of a rejected order
	WasOrder        // the id of an accepted order, which may still be open
)

// StoredBytes is the maximum size of one id in a snapshot. IDBytes is its maximum size in memory.
// That adds 12 bytes for the hash tables: one link in a hash chain, and two chain heads.
const (
	StoredBytes = int64(unsafe.Sizeof(lead{}) + unsafe.Sizeof(Outcome{}) + unsafe.Sizeof(block{}))
	IDBytes     = StoredBytes + 3*4
)

// NewTable returns an empty table with room for size ids. It reuses the memory of old if that has
// the right size. old may be nil.
func NewTable(size int, old *Table) *Table {
	if old == nil {
		old = new(Table)
	}
	n := size + 1
	t := &Table{blocks: table.Make(n, old.blocks), nextBlock: table.Make(n, old.nextBlock),
		chains: table.NewChains(n, old.chains),
		leads:  table.Make(n, old.leads), outcomes: table.Make(n, old.outcomes[:cap(old.outcomes)]),
		byOrder: newOutcomeIndex(n, old.byOrder)}
	t.clear()
	return t
}

// firstChains is how many hash chains an empty table uses. Consecutive ids share blocks, so most
// chains are still empty after millions of such ids. Adding a block then rarely has to read an old
// block of the same chain, which would be a cache miss.
const firstChains = 1 << 18

// clear forgets all ids. It does not zero t.blocks, t.leads and t.outcomes, because each element is
// written again before it is read.
func (t *Table) clear() {
	t.chains.Reset(firstChains)
	t.used, t.count, t.numbered, t.outcomes, t.older = 0, 0, 0, t.outcomes[:1], nil
	t.byOrder.clear()
}

// Len returns how many ids the table has.
func (t *Table) Len() int { return t.count }

// Families returns how many families the table has. A family is a group of ids that differ only in
// their last digits.
func (t *Table) Families() int { return t.used }

// size returns how many ids the table has room for.
func (t *Table) size() int { return len(t.leads) - 1 }

// find returns the index of the block of an id's family, and the id's state. The index is 0 if the
// table does not have the family.
func (t *Table) find(k Key, session uint16, id *ID) (at uint32, known State) {
	at = t.block(k)
	known = t.blocks[at].state(k.Member)
	if known == NeverSeen && t.older != nil {
		known = t.findOlder(session, id)
	}
	return at, known
}

// state returns the State of one id of the block. The State is the sum of the id's bits in b.seen
// and b.orders, because the second bit is set only if the first is.
func (b *block) state(member uint8) State {
	return State(b.seen>>(member&63)&1 + b.orders>>(member&63)&1)
}

// findOlder returns an id's state from t.older. That list exists only after a snapshot of format 1
// was restored, and only until the end of that day.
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

// familyHash returns the hash that selects a family's chain. Families that differ only in their
// last byte mostly get neighbouring chains, which saves cache misses.
func familyHash(lo uint64, hi uint32) uint32 {
	return uint32(state.Fold(lo^salt[0], uint64(hi>>lastBits)^salt[1])) + hi&31
}

// chainHead returns a pointer to the head of the hash chain that a key's family belongs to.
func (t *Table) chainHead(k Key) *uint32 { return t.chains.Head(familyHash(k.Lo, k.Hi)) }

// block returns the index of the block of a key's family, or 0 if the table does not have the
// family.
func (t *Table) block(k Key) (at uint32) {
	return t.searchChain(*t.chainHead(k), k)
}

// searchChain searches a hash chain for a key's family, starting at the block with the given index.
// It returns the index of the family's block, or 0 if the chain does not have the family.
func (t *Table) searchChain(at uint32, k Key) uint32 {
	for ; at != 0; at = t.nextBlock[at] {
		if b := &t.blocks[at]; b.lo == k.Lo && b.hi == k.Hi {
			break
		}
	}
	return at
}

// addBlock adds a block for a new family, and returns its index.
func (t *Table) addBlock(k Key) uint32 {
	t.used++
	at, head := uint32(t.used), t.chainHead(k)
	t.blocks[at] = block{lo: k.Lo, hi: k.Hi}
	t.nextBlock[at], *head = *head, at
	if t.chains.Short(t.used) {
		t.prefetchBlock(t.chains.Split(func(at uint32) (uint32, *uint32) {
			return familyHash(t.blocks[at].lo, t.blocks[at].hi), &t.nextBlock[at]
		}))
	}
	k.Hi++ // prefetch for the family that a client with consecutive ids will probably use next
	t.prefetchBlock(*t.chainHead(k))
	return at
}

// prefetchBlock prefetches a block and its chain link. The block may be old, and so not in the
// cache.
func (t *Table) prefetchBlock(at uint32) {
	prefetch.Two(unsafe.Pointer(&t.blocks[at]), unsafe.Pointer(&t.nextBlock[at]))
}

// add adds a new id with the given State, and returns its position in the table, counted from 1.
// The parameter at is the block index that Table.find returned for the id. The parameter order
// links the id to its order: it is the position that this order has in the table, or 0 if there is
// no order. For the first id of a new order, pass newOrder.
func (t *Table) add(at uint32, k Key, known State, order uint32) (number uint32) {
	if t.count == t.size() {
		panic(table.Outgrown("limits.client_ids"))
	}
	if at == 0 {
		at = t.addBlock(k)
	}
	t.count++
	number = uint32(t.count)
	if order == newOrder {
		order = number
	}
	b := &t.blocks[at]
	b.seen |= 1 << (k.Member & 63)
	b.orders |= uint64(known-NotOrder) << (k.Member & 63)
	t.leads[number] = lead{member: uint32(k.Member)<<memberShift | b.last, order: order & numberMask &^ changes}
	b.last = number
	return number
}

// newOrder is a special value for the parameter order of Table.add. It means that the id is the
// first id of a new order, so the order gets the id's table number.
const newOrder = math.MaxUint32

// number returns an id's index in t.leads, or 0 if the table does not have the id.
func (t *Table) number(k Key) (n uint32) {
	b := &t.blocks[t.block(k)]
	if b.seen>>k.Member&1 == 0 {
		return 0
	}
	// A block's entries in t.leads form a linked list from the newest to the oldest, so each step
	// could be a cache miss. They usually lie close together, with about one other entry between
	// two of them. So prefetch the range that the search will probably read.
	const line = 8
	for at := int(b.last); at > max(0, int(b.last)-2*bits.OnesCount64(b.seen>>k.Member)); at -= 2 * line {
		prefetch.Two(unsafe.Pointer(&t.leads[at]), unsafe.Pointer(&t.leads[max(at-line, 0)]))
	}
	for n = b.last; n != 0 && t.leads[n].member>>memberShift != uint32(k.Member); {
		n = t.leads[n].member & MostIDs
	}
	return n
}
