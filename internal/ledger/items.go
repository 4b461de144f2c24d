package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"unsafe"

	"exchange/book"
)

// list identifies a kind of item. Each participant has one list of each kind.
type list uint8

const (
	// The lists rows and transfers hold ledger rows, sorted by Index and Part. A transfer is stored
	// three times: in both lists of its participant, and in the market-wide list of transfers,
	// whose owner has an empty name.
	rows list = iota
	transfers
	// The list fills is sorted by FillPosition. The list fillsOfOrders holds the same fills, sorted
	// first by order id.
	fills
	fillsOfOrders
	// The list endedOrders is sorted by order id.
	endedOrders
	// A stored item never changes, so later changes have their own lists. The list cancels holds
	// the cancelled fills, sorted by match number. The list amendments holds the trade cancels and
	// corrections that came after their order had ended, sorted by order id.
	cancels
	amendments
	lists
)

// owner identifies one list of one participant. The fields of this file's types are exported for
// gob.
type owner struct {
	List list
	Name string
	// Since is the index of the command that added the participant. It distinguishes customers who
	// have had the same name (see book.Accounts.Since).
	Since uint64
}

// class holds the values by which queries can filter a list. Each class is stored separately, so a
// query reads only the classes that it selects. Kind and Negative are set only for transfers.
type class struct {
	Currency   string
	Kind       book.LedgerKind
	Negative   bool
	Instrument uint16
	// Late is true if the item's order was entered before the segment began. Such items are stored
	// separately, so that the other items have a narrow range of order ids, and most searches can
	// skip them.
	Late bool
}

// partition identifies a group of items that are stored together in each segment.
type partition struct {
	Owner owner
	Class class
}

// digest is a fixed-size hash that identifies a partition in a file's index.
type digest [16]byte

func (k partition) digest() digest {
	o, c := k.Owner, k.Class
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %q %d %q %d %t %d %t",
		o.List, o.Name, o.Since, c.Currency, c.Kind, c.Negative, c.Instrument, c.Late))
	return digest(sum[:len(digest{})])
}

// sortKey determines the order of the items in a list. It is unique within a participant's list.
type sortKey struct{ Major, Minor uint64 }

func (p sortKey) compare(other sortKey) int {
	if p.Major != other.Major {
		return cmp.Compare(p.Major, other.Major)
	}
	return cmp.Compare(p.Minor, other.Minor)
}

func (p sortKey) before(other sortKey) bool { return p.compare(other) < 0 }

// item is an encoded ledger row, fill or order. It consists of an itemHeader and the data, both in
// this host's byte order.
type item []byte

type itemHeader struct {
	sortKey sortKey
	time    int64
	// length is the size of the item in bytes, including this header.
	length uint64
}

const itemHeaderBytes = int(unsafe.Sizeof(itemHeader{}))

// bytesOf returns a value's memory as a byte slice, without copying it. The value must not contain
// pointers.
func bytesOf[T any](v *T) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(v)), unsafe.Sizeof(*v)) }

// valueOf copies raw bytes into a value of type T. If there are too few bytes, the rest of the
// value is zero.
func valueOf[T any](from []byte) (v T) {
	copy(bytesOf(&v), from)
	return v
}

func appendItem(dst []byte, at sortKey, time int64, data []byte) []byte {
	header := itemHeader{at, time, uint64(itemHeaderBytes + len(data))}
	return append(append(dst, bytesOf(&header)...), data...)
}

// firstItem returns the first item in a buffer of encoded items.
func firstItem(from []byte) item { return item(from[:valueOf[itemHeader](from).length]) }

func (it item) sortKey() sortKey { return valueOf[sortKey](it) }
func (it item) time() int64      { return valueOf[itemHeader](it).time }
func (it item) data() []byte     { return it[itemHeaderBytes:] }

// rowNumbers is the fixed-size part of an encoded ledger row. The row's strings follow it, each
// prefixed with its length.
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

// row decodes a ledger row. The result has the participants' names but not their numbers, because a
// number may since have been given to another participant.
func (it item) row() (r Row) {
	n, at := valueOf[rowNumbers](it.data()), it.sortKey()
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
