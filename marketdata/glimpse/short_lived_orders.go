package glimpse

import (
	"encoding/binary"

	"exchange/marketdata/feed"
	"exchange/marketdata/itch"
)

// shortLivedOrders finds the short-lived orders in a window, which is a range of feed messages. An
// order is short-lived if the window has its Add Order, its Order Delete, and no other message
// about it. Most orders are short-lived, and they do not affect the books at the window's end. The
// type Keeper, which maintains the books for snapshots, skips their messages. Applying them would
// take several times as long as finding them.
type shortLivedOrders struct {
	end   uint64  // feed number after the window's last message
	first uint64  // order reference of the first order that the window adds
	fates []uint8 // indexed by order reference minus first; references are consecutive
}

// These values say what happened to an order within the window.
const (
	notAdded = iota
	added
	deleted
	changed // any other sequence of messages
)

// maxWindow limits the number of feed messages that one call of scan reads, so that it takes only a
// few milliseconds.
const maxWindow = 1 << 18

// scanAtOnce is the number of messages that scan reads between two calls of giveWay.
const scanAtOnce = 1 << 14

// scan starts a new window at the reader's position, and finds its short-lived orders. The window
// ends before the feed number in the parameter to, and has at most maxWindow messages. It ends
// early if the optional function giveWay returns true. If a message is not in memory, scan finds no
// further short-lived orders in this window.
func (f *shortLivedOrders) scan(r feed.Reader, to uint64, giveWay func() bool) {
	f.end, f.first = min(to, r.Number()+maxWindow), 0
	f.fates = append(f.fates[:0], make([]uint8, f.end-r.Number())...)
	for scanned := 1; r.Number() < f.end; scanned++ {
		if scanned%scanAtOnce == 0 && giveWay != nil && giveWay() {
			f.end = r.Number()
			return
		}
		message, err := r.NextInMemory()
		if err != nil {
			return
		}
		ref := reference(message)
		if ref == 0 {
			continue
		}
		adds := message[0] == itch.AddOrder || message[0] == itch.AddOrderMPID
		if adds && f.first == 0 {
			f.first = ref
		}
		if f.first == 0 || ref-f.first >= uint64(len(f.fates)) {
			continue
		}
		switch fate := &f.fates[ref-f.first]; {
		case *fate == notAdded && adds:
			*fate = added
		case *fate == added && message[0] == itch.OrderDelete:
			*fate = deleted
		default:
			*fate = changed
		}
	}
}

// has reports whether a message is about a short-lived order. The message must be in the range of
// the last scan.
func (f *shortLivedOrders) has(message []byte) bool {
	at := reference(message) - f.first
	return at < uint64(len(f.fates)) && f.fates[at] == deleted
}

// reference returns the order reference in a message, or 0 if the message is not about a visible
// order.
func reference(message []byte) uint64 {
	const at = 11 // the order reference follows the ITCH header
	if len(message) < at+8 {
		return 0
	}
	switch message[0] {
	case itch.AddOrder, itch.AddOrderMPID, itch.OrderDelete, itch.OrderCancel, itch.OrderReplace,
		itch.OrderExecuted, itch.ExecutedWithPrice:
		return binary.BigEndian.Uint64(message[at:])
	}
	return 0
}
