package glimpse

import (
	"encoding/binary"

	"exchange/marketdata/feed"
	"exchange/marketdata/itch"
)

// fleeting finds the orders that are added and deleted within a window of the feed, with nothing
// in between. Most orders are such, and they leave no trace in the books at the window's end. So
// their messages need not be applied, which takes several times as long as finding them.
type fleeting struct {
	end   uint64  // the number behind the window
	first uint64  // reference of the first order added in it
	fates []uint8 // by reference from first on: feeds number their orders in a row
}

// What became of an order in the window.
const (
	notAdded = iota
	added
	deleted
	changed // anything else
)

// maxWindow bounds the messages of a window, and so how long a scan takes: a few milliseconds.
const maxWindow = 1 << 18

// scanAtOnce is how many messages are scanned before others may get the processor.
const scanAtOnce = 1 << 14

// scan begins a window at the reader, up to a number. What is not in memory counts as unknown. The
// window ends early when giveWay, which may be nil, says so.
func (f *fleeting) scan(r feed.Reader, to uint64, giveWay func() bool) {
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

// has tells whether a message of the window is about a fleeting order.
func (f *fleeting) has(message []byte) bool {
	at := reference(message) - f.first
	return at < uint64(len(f.fates)) && f.fates[at] == deleted
}

// reference gives the order that a message is about; 0: none.
func reference(message []byte) uint64 {
	const at = 11 // behind the header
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
