package book

import (
	"bytes"

	"exchange/book/internal/levels"
	"exchange/book/internal/state"
)

// An order may stay open after its details have left the table (order_details_batches.go). So each
// open order also holds a reference to its encoded details. Before the order's next event, refresh
// stores them in the table again. No command has to visit all orders for that, and the reports of
// open orders never need the disk.

// heldDetails has the encoded details of the open orders, by slot. An element is valid only if the
// order in that slot has a details number.
type heldDetails []*[heldChunkLen][]byte

const heldChunkLen = 1 << 10

func (h heldDetails) of(slot uint32) []byte { return h[slot/heldChunkLen][slot%heldChunkLen] }

func (h *heldDetails) set(slot uint32, b []byte) {
	chunk := int(slot / heldChunkLen)
	for len(*h) <= chunk {
		*h = append(*h, nil)
	}
	if (*h)[chunk] == nil {
		(*h)[chunk] = new([heldChunkLen][]byte)
	}
	(*h)[chunk][slot%heldChunkLen] = b
}

// assign gives the order in a slot a details number that is in memory. All changes of an order's
// details must go through assign.
func (t *DetailsTable) assign(slot uint32, terms *levels.Terms, number uint32) {
	terms.Details = number
	t.held.set(slot, t.view.Load().at(number))
}

// numberOfOrder returns the details number of an open order, or 0 if the order has no details.
func numberOfOrder(orders *openOrders, slot uint32) uint32 {
	if orders.order(slot).Marks&levels.HasTerms == 0 {
		return 0
	}
	return orders.Terms(slot).Details
}

// encodedOfOrder returns the encoded details of an open order, or nil if the order has none.
func (t *DetailsTable) encodedOfOrder(orders *openOrders, slot uint32) []byte {
	if numberOfOrder(orders, slot) == 0 {
		return nil
	}
	return t.held.of(slot)
}

// refresh gives an order a new details number if its number belongs to a closed batch.
func (t *DetailsTable) refresh(slot uint32, terms *levels.Terms) {
	if terms.Details < t.doubtBelow {
		t.refreshDoubted(slot, terms)
	}
}

// refreshDoubted compares the details too, because a very old number may have been assigned again.
func (t *DetailsTable) refreshDoubted(slot uint32, terms *levels.Terms) {
	if terms.Details != 0 && !t.has(terms.Details, t.held.of(slot)) {
		t.assign(slot, terms, t.numberOfEncoded(t.held.of(slot)))
	}
}

// snapshotBytes estimates the bytes in a snapshot for the table, and for the terms and the held
// details of so many open orders. It reads only some lengths, because the market waits meanwhile.
func (t *DetailsTable) snapshotBytes(open int) (n int) {
	const sampled, lengthBytes = 16, 2
	for _, chunk := range t.view.Load().chunks {
		for _, b := range chunk[:sampled] {
			n += (lengthBytes + len(b)) * (detailsChunkLen / sampled)
		}
	}
	orders, held := 0, 0
	for _, chunk := range t.held {
		for i := 0; chunk != nil && i < sampled; i++ {
			orders++
			held += lengthBytes + len(chunk[i])
		}
	}
	each := levels.StoredTermsBytes
	if t.doubtBelow != 0 {
		each += held / max(orders, 1)
	}
	n += each * min(open, orders*(heldChunkLen/sampled))
	return n + n/16 // The samples may be shorter than the rest.
}

// codeHeld writes or reads the details of those open orders whose numbers may have left the table.
// When it reads, it also lets all other orders hold their details. It must come after the orders.
func (t *DetailsTable) codeHeld(c *state.Codec, orders *openOrders) {
	v := t.view.Load()
	if c.Err != nil || !c.Reading && t.doubtBelow == 0 {
		return
	}
	// Many orders have equal details. So an empty entry stands for the details that the table has,
	// or else for those of the last order with a similar number.
	var recent [1 << 10][]byte
	visited := 0
	for slot := range orders.All {
		visited++
		if visited%state.ReadAtOnce == 0 && c.Stop != nil && c.Stop() {
			c.Fail("stopped")
			return
		}
		number := numberOfOrder(orders, slot)
		if number == 0 {
			continue
		}
		b := v.at(number)
		if number < t.doubtBelow {
			last := &recent[number%uint32(len(recent))]
			if b == nil {
				b = *last
			}
			b = t.codeHeldBy(c, slot, b)
			*last = b
		}
		if c.Reading {
			t.held.set(slot, b)
		}
	}
}

// codeHeldBy writes or reads the details of one order, and returns them. It writes an empty entry
// if they are equal to the expected details.
func (t *DetailsTable) codeHeldBy(c *state.Codec, slot uint32, expected []byte) (b []byte) {
	if !c.Reading && !bytes.Equal(t.held.of(slot), expected) {
		b = t.held.of(slot)
	}
	b = state.Sized[uint16](c, b)
	if len(b) == 0 {
		b = expected
	}
	if len(b) < detailsFixed {
		c.Fail("the details of an open order")
	}
	return b
}

// hashHeld adds the bytes that codeHeld writes to the hash h. It gives up if stop returns true.
func (t *DetailsTable) hashHeld(h uint64, orders *openOrders, stop func() bool) (_ uint64, ok bool) {
	if t.doubtBelow == 0 {
		return h, true
	}
	c := state.Codec{Stop: stop}
	t.codeHeld(&c, orders)
	return state.HashBytes(h, c.Bytes), c.Err == nil
}
