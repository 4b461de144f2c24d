package ledger

import (
	"bytes"
	"errors"
	"unsafe"

	"exchange/book"
)

// The files have no index of accounts. A search for one account reads the participant's items, and
// passes over those of other accounts.

// maxPassed bounds how many items of other accounts one search passes over.
const maxPassed = 1 << 18

// ErrTooWide means that a search for one account has given up.
var ErrTooWide = errors.New("the search for this account has passed over 262,144 items of other accounts: " +
	"give start_date and end_date of a shorter time")

// An order or a fill ends with its account, which begins at these offsets.
const (
	orderAccountAt = int(unsafe.Offsetof(book.WebOrder{}.Account))
	fillAccountAt  = int(unsafe.Offsetof(book.WebFill{}.Account))
)

// orderBytes and fillBytes leave out the padding of the account, which valueOf adds again.
func orderBytes(o *book.WebOrder) []byte {
	return bytesOf(o)[:orderAccountAt+len(unpadded(&o.Account))]
}
func fillBytes(f *book.WebFill) []byte { return bytesOf(f)[:fillAccountAt+len(unpadded(&f.Account))] }

func unpadded(account *book.ClientID) []byte {
	text, _, _ := bytes.Cut(account[:], []byte{0})
	return text
}

// passesOver reports whether an item is of another account than the search wants, and counts it.
func (s *search) passesOver(it item) bool {
	at := fillAccountAt
	if s.owner.List == endedOrders {
		at = orderAccountAt
	}
	if len(s.account) == 0 || bytes.Equal(it.data()[at:], s.account) {
		return false
	}
	s.passed++
	return true
}
