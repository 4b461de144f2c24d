package ledger

import (
	"bytes"
	"errors"
	"unsafe"

	"exchange/book"
)

// Segment files have no index by account. A search for one account reads the participant's items,
// and skips the items of other accounts.

// maxPassed is how many items of other accounts a search may skip before it fails with ErrTooWide.
const maxPassed = 1 << 18

// ErrTooWide means that a search for one account was stopped, because it had to skip too many items
// of other accounts.
var ErrTooWide = errors.New("the search for this account has passed over 262,144 items of other accounts: " +
	"give start_date and end_date of a shorter time")

// The account is the last field of a stored order or fill. These constants are its byte offsets.
const (
	orderAccountAt = int(unsafe.Offsetof(book.WebOrder{}.Account))
	fillAccountAt  = int(unsafe.Offsetof(book.WebFill{}.Account))
)

// orderBytes and fillBytes return the stored form of an order and a fill. They omit the zero bytes
// that pad the account, and valueOf restores those bytes.
func orderBytes(o *book.WebOrder) []byte {
	return bytesOf(o)[:orderAccountAt+len(unpadded(&o.Account))]
}
func fillBytes(f *book.WebFill) []byte { return bytesOf(f)[:fillAccountAt+len(unpadded(&f.Account))] }

func unpadded(account *book.ClientID) []byte {
	text, _, _ := bytes.Cut(account[:], []byte{0})
	return text
}

// skips reports whether the search must skip an item because the item belongs to another account.
// It counts the skipped items.
func (s *search) skips(it item) bool {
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
