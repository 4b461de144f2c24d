package depth

import "exchange/marketdata/itch"

// Messages gives the books as they are as the messages that build them again in an empty Builder,
// in GLIMPSE's order: the last system event, every instrument's directory and trading state with
// the collar and imbalance of its call, then every order as an addition, instrument by instrument,
// buyers before sellers, in the order in which they would trade. Times are those of the messages
// that they stand for. Trades are no part of it. It ends when yield says false.
//
// The same messages applied give the same bytes here, on every replica.
func (b *Builder) Messages(yield func(*itch.Message) bool) {
	if b.event.Type != 0 && !yield(&b.event) {
		return
	}
	books := b.Books()
	for _, removed := range []bool{true, false} { // a listed instrument may have the symbol of a removed one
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
