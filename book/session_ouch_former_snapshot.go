package book

import "exchange/book/internal/state"

// This file stores and hashes the former numbers of OUCH orders (session_ouch_former.go). Slots
// differ between replicas, so snapshots and hashes name an order by its order id.

// section returns the snapshot section of the former numbers.
func (f *formerNumbers) section(orders *openOrders, sessions int) state.Section {
	return state.Section{Name: "former numbers", Empty: f.rings == nil, Large: true, Code: func(c *state.Codec) {
		if c.Reading {
			f.read(c, orders, sessions)
		} else {
			f.write(c, orders)
		}
	}}
}

func (e *formerNumber) code(c *state.Codec) {
	state.Value(c, &e.order)
	state.Value(c, &e.number)
	state.Value(c, &e.lowest)
	state.Value(c, &e.channel)
	state.Value(c, &e.rejected)
}

func (f *formerNumbers) write(c *state.Codec, orders *openOrders) {
	state.Count[uint16](c, len(f.rings)-1)
	for _, r := range f.rings[1:] {
		for i := range state.Each[uint32](c, int(r.len()), formerInRing, "former numbers") {
			r.nth(uint64(i)).code(c)
		}
	}
	left, seen := state.Count[uint32](c, len(f.bySlot)), 0
	for slot := range orders.All {
		seen++
		if left == 0 || seen%state.ReadAtOnce == 0 && c.Stop != nil && c.Stop() {
			return
		}
		if key, has := f.bySlot[slot]; has {
			state.Value(c, &orders.order(slot).ID)
			state.Value(c, &key)
			left--
		}
	}
}

func (f *formerNumbers) read(c *state.Codec, orders *openOrders, sessions int) {
	slots := map[uint64]uint32{}
	for slot := range orders.All {
		if o := orders.order(slot); o.Name[0] == NumberedID {
			slots[o.ID] = slot
		}
	}
	for session := range state.Each[uint16](c, 0, sessions, "sessions with former numbers") {
		for range state.Each[uint32](c, 0, formerInRing, "former numbers") {
			var e formerNumber
			e.code(c)
			e.slot = slots[e.order]
			f.ring(uint16(session)).add(e)
		}
	}
	for range state.Each[uint32](c, 0, len(slots), "first numbers") {
		var order uint64
		var key numberKey
		c.Values(&order, &key)
		if slots[order] == 0 {
			c.Fail("order %d has a former number, and is not open", order)
		}
		f.keepFirst(key, slots[order])
	}
}

// hash adds the former numbers to the hash h. If stop returns true, it gives up, and ok is false.
func (f *formerNumbers) hash(h uint64, orders *openOrders, stop func() bool) (_ uint64, ok bool) {
	for session, r := range f.rings {
		for i := range r.len() {
			if i%state.ReadAtOnce == 0 && stop() {
				return 0, false
			}
			e := r.nth(i + 1)
			key := numberKey{e.number, uint16(session), uint16(e.channel)}
			h = state.HashWords(h, e.order, key.word(), uint64(e.lowest)<<8|uint64(e.rejected))
		}
	}
	seen := 0
	for slot, key := range f.bySlot { // a sum, because the order of a map differs between replicas
		seen++
		if seen%state.ReadAtOnce == 0 && stop() {
			return 0, false
		}
		h += state.HashWords(state.Seed, orders.order(slot).ID, key.word())
	}
	return h, true
}
