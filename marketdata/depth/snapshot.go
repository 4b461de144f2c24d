package depth

import "exchange/marketdata/itch"

// Messages calls yield with messages that rebuild the current books in an empty Builder. It stops
// when yield returns false. The messages come in the same order as in a GLIMPSE snapshot:
//
//  1. The last System Event.
//  2. For each instrument, its Stock Directory and its Trading Action. In a call phase, its latest
//     Auction Collar and Imbalance follow.
//  3. For each instrument, an Add Order for each resting order. Bids come before asks, and each
//     side is in the order of priority.
//
// Each message has the timestamp of the original message. Trades are not included. Builders that
// have applied the same feed yield the same messages, on every replica.
func (b *Builder) Messages(yield func(*itch.Message) bool) {
	if b.event.Type != 0 && !yield(&b.event) {
		return
	}
	books := b.Books()
	// Removed instruments come first, because a listed instrument may have reused the symbol of a
	// removed one.
	for _, removed := range []bool{true, false} {
		for _, k := range books {
			if k.Removed() == removed && !k.stateMessages(yield) {
				return
			}
		}
	}
	for _, k := range books {
		if !(k.orderMessages(&k.bids, yield) && k.orderMessages(&k.asks, yield)) {
			return
		}
	}
}

func (k *Book) stateMessages(yield func(*itch.Message) bool) bool {
	for _, m := range [...]*itch.Message{&k.directory, &k.action, &k.collar, &k.imbalance} {
		if m.Type != 0 && !yield(m) {
			return false
		}
	}
	return true
}

func (k *Book) orderMessages(s *side, yield func(*itch.Message) bool) bool {
	for i := len(s.levels) - 1; i >= 0; i-- {
		for at := s.levels[i].head; at != none; at = k.orders.node(at).next {
			o := &k.orders.node(at).Order
			m := itch.Message{
				Type: itch.AddOrder, Locate: k.Locate, Timestamp: o.Timestamp, Ref: o.Ref, Side: o.Side,
				Shares: o.Shares, Stock: k.stock, Price: o.Price,
			}
			if o.MPID != ([4]byte{}) {
				m.Type, m.MPID = itch.AddOrderMPID, o.MPID
			}
			if !yield(&m) {
				return false
			}
		}
	}
	return true
}
