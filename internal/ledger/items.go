package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"unsafe"

	"exchange/book"
)

// A list has the items of one kind, in the order of their places.
type list uint8

const (
	// rows and transfers have ledger rows, at their Index and Part. A transfer is in three lists:
	// those two of its owner, and the transfers of the owner without a name.
	rows list = iota
	transfers
	// fills are at their position in a blotter, and fillsOfOrders at their order and that position.
	fills
	fillsOfOrders
	// endedOrders are at their ids.
	endedOrders
	// No item changes once it is written. So cancels has the match numbers of cancelled trades, and
	// amendments has, by order, the fills and cancels that came after the order's end.
	cancels
	amendments
	lists
)

// owner names a list of one person. The fields of this file's types are exported for gob.
type owner struct {
	List  list
	Name  string
	Since uint64 // as book.Accounts.Since
}

// class has what queries filter by, so that a filter reads no item in vain.
type class struct {
	Currency   string
	Kind       book.LedgerKind // only of transfers
	Negative   bool            // only of transfers
	Instrument uint16
	// Late items are about orders from before their segment. They are kept apart, so that the
	// places of all others lie in a narrow range.
	Late bool
}

// key names the items that lie together in a segment.
type key struct {
	Owner owner
	Class class
}

// digest stands for a key in a file's index.
type digest [16]byte

func (k key) digest() digest {
	o, c := k.Owner, k.Class
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %q %d %q %d %t %d %t",
		o.List, o.Name, o.Since, c.Currency, c.Kind, c.Negative, c.Instrument, c.Late))
	return digest(sum[:len(digest{})])
}

// place orders the items of a list. No two of one owner have the same.
type place struct{ Major, Minor uint64 }

func (p place) compare(other place) int {
	if p.Major != other.Major {
		return cmp.Compare(p.Major, other.Major)
	}
	return cmp.Compare(p.Minor, other.Minor)
}

func (p place) before(other place) bool { return p.compare(other) < 0 }

// item is an itemHead and its data, in this host's byte order.
type item []byte

type itemHead struct {
	place  place
	time   int64
	length uint64 // with the head
}

const itemHeadBytes = int(unsafe.Sizeof(itemHead{}))

// bytesOf returns the memory of a value that has no pointers.
func bytesOf[T any](v *T) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(v)), unsafe.Sizeof(*v)) }

// valueOf is the inverse of bytesOf.
func valueOf[T any](from []byte) (v T) {
	copy(bytesOf(&v), from)
	return v
}

func appendItem(dst []byte, at place, time int64, data []byte) []byte {
	head := itemHead{at, time, uint64(itemHeadBytes + len(data))}
	return append(append(dst, bytesOf(&head)...), data...)
}

// firstItem returns the item with which some bytes begin.
func firstItem(from []byte) item { return item(from[:valueOf[itemHead](from).length]) }

func (it item) place() place { return valueOf[place](it) }
func (it item) time() int64  { return valueOf[itemHead](it).time }
func (it item) data() []byte { return it[itemHeadBytes:] }

// rowNumbers begins the data of a row. Its texts follow, each behind its length.
type rowNumbers struct {
	amount, balance book.Amount
	match, orderID  uint64
	instrument      uint16
	kind            book.LedgerKind
	cancel          bool
	_               uint32
}

func appendRow(dst []byte, r *Row) []byte {
	numbers := rowNumbers{amount: r.Amount, balance: r.Balance, match: r.Match, orderID: r.OrderID,
		instrument: r.Instrument, kind: r.Kind, cancel: r.Cancel}
	dst = append(dst, bytesOf(&numbers)...)
	for _, text := range [...]string{r.Currency, r.Owner, r.Other, r.TransferID} {
		dst = binary.AppendUvarint(dst, uint64(len(text)))
		dst = append(dst, text...)
	}
	return dst
}

// row returns a row without the numbers of its participants, which others may have by now.
func (it item) row() (r Row) {
	n, at := valueOf[rowNumbers](it.data()), it.place()
	r.LedgerRow = book.LedgerRow{Index: at.Major, Part: uint32(at.Minor), Time: it.time(), Kind: n.kind,
		Cancel: n.cancel, Instrument: n.instrument, Match: n.match, OrderID: n.orderID, Amount: n.amount,
		Balance: n.balance}
	rest := it.data()[unsafe.Sizeof(n):]
	for _, text := range [...]*string{&r.Currency, &r.Owner, &r.Other, &r.TransferID} {
		length, used := binary.Uvarint(rest)
		*text = string(rest[used:][:length])
		rest = rest[used+int(length):]
	}
	return r
}
