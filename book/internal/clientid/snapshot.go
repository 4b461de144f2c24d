package clientid

import (
	"math/bits"

	"exchange/book/internal/state"
)

const tooMany = "ids: raise limits.client_ids"

// Code writes or reads the snapshot section of the table that takes new client order ids.
func (s *Store) Code(c *state.Codec) { s.present.code(c) }

// code writes or reads a table of client order ids in four parts:
//
//  1. the blocks, each of which holds up to 64 similar ids;
//  2. the ids from snapshot format 1;
//  3. the links from ids to orders (type lead);
//  4. the final states of ended orders (type Outcome).
//
// Each part keeps the order in which its elements were added. Formats before 4 lack parts 3 and 4.
func (t *Table) code(c *state.Codec) {
	if c.Format >= 2 {
		t.codeBlocks(c)
	}
	for i := range state.Each[uint64](c, len(t.older), t.size()-t.count, tooMany) {
		o, first := state.Element(c, &t.older, i-1), State(state.Flag(c.Format == 1))
		stored := o.state - NotOrder + first
		c.Values(&o.lo, &o.hi, &stored)
		if stored-first > 1 {
			c.Fail("id %d of the first format", i)
		} else if c.Reading {
			o.state = stored - first + NotOrder
		}
	}
	if c.Format < 4 {
		return
	}
	ids := state.Each[uint64](c, t.count, t.count, "ids that lead somewhere")
	numbered, last := state.Count[uint64](c, t.numbered), 0
	for last = range ids {
		l, number := &t.leads[last], uint32(last)
		w := l.word(number)
		state.Value(c, &w)
		if c.Reading && (!l.setWord(w, number) || l.order&(ended|located) == 0 && int(l.order) > t.count ||
			l.order&ended != 0 && int(l.order&numberMask) > t.size()) {
			c.Fail("id %d of the day", last)
		}
	}
	if last != t.count {
		c.Fail("%d ids lead somewhere, there are %d", last, t.count)
	} else if c.Reading {
		t.numbered = min(numbered, t.count)
	}
	for i := range state.Each[uint64](c, len(t.outcomes)-1, t.size(), "outcomes of "+tooMany) {
		state.Value(c, state.Element(c, &t.outcomes, i))
	}
	if c.Reading {
		t.keepIndexed()
	}
}

func (t *Table) codeBlocks(c *state.Codec) {
	for i := range state.Each[uint64](c, t.used, t.size(), "families of "+tooMany) {
		b := t.blocks[i]
		if c.Format >= 4 {
			state.Value(c, &b)
		} else {
			b = readOldBlock(c)
		}
		if !c.Reading {
			continue
		}
		k := Key{Lo: b.lo, Hi: b.hi}
		t.count += bits.OnesCount64(b.seen)
		if t.count > t.size() {
			c.Fail("%w", state.NoRoom("too many "+tooMany))
		} else if b.seen == 0 || b.orders&^b.seen != 0 || t.block(k) != 0 || int(b.last) > t.size() {
			c.Fail("family %d of the ids", i)
		}
		t.blocks[t.addBlock(k)] = b
	}
}

func readOldBlock(c *state.Codec) (b block) {
	c.Values(&b.lo, &b.hi, &b.seen, &b.orders)
	return b
}

// word encodes the link from an id to its order, for snapshots and hashes. The parameter number is
// the id's position in the table. The upper 32 bits have l.order, but without the order's slot in
// memory, which is not part of the replicated state. The next 26 bits have the distance to the
// previous id in the same block of similar ids, or 0 if there is none. The lowest 6 bits have the
// id's index in that block.
func (l lead) word(number uint32) uint64 {
	if l.order&(ended|located) == located {
		l.order = located
	}
	ago := uint32(0)
	if before := l.member & MostIDs; before != 0 {
		ago = number - before
	}
	return uint64(l.order)<<32 | uint64(ago)<<6 | uint64(l.member>>memberShift)
}

// setWord restores the link from an id to its order, from the value w that lead.word has written to
// a snapshot. The parameter number is the id's position in the table. setWord returns false if w
// places the previous id of the same block before the start of the table.
func (l *lead) setWord(w uint64, number uint32) bool {
	ago := uint32(w) >> 6
	if ago >= number {
		return false
	}
	l.member, l.order = uint32(w)<<memberShift, uint32(w>>32)
	if ago != 0 {
		l.member |= number - ago
	}
	return true
}

// CodeOlder writes or reads the snapshot section for the ids outside the table that takes new ids.
// The sealed table is the older table that waits to be written to disk. The section has these
// parts:
//
//  1. the identifiers of the tables that are only on disk;
//  2. the identifier of the sealed table, or 0 if there is none;
//  3. the progress in moving open orders' ids to the new table, including the caller's own data,
//     which the callback writes or reads;
//  4. the ids that were brought back from disk for the next request;
//  5. the sealed table.
func (s *Store) CodeOlder(c *state.Codec, pass func(*state.Codec)) {
	s.codeMarks(c, pass)
	if s.sealed != nil {
		s.sealed.code(c)
	}
}

func (s *Store) codeMarks(c *state.Codec, pass func(*state.Codec)) {
	for i := range state.Each[uint32](c, len(s.forgotten), MaxForgotten, "forgotten tables of ids") {
		state.Value(c, state.Element(c, &s.forgotten, i-1))
	}
	mark := uint64(0)
	if s.sealed != nil {
		mark = s.sealed.mark
	}
	c.Values(&mark, &s.last)
	if carried := state.Count[uint32](c, s.carried); c.Reading {
		s.carried = carried
	}
	if c.Reading && mark != 0 {
		s.sealed = s.takeSpare()
		s.sealed.mark = mark
	}
	pass(c)
	for i := range state.Each[uint8](c, len(s.recalled), RecallsAtOnce, "recalled ids") {
		r := state.Element(c, &s.recalled, i-1)
		c.Values(&r.key.Lo, &r.key.Hi, &r.key.Member, &r.outcome)
	}
}

// inSealed is a flag that snapshots and the hash add to the position of an order's id in its table.
// It means that the id is still in the older table, which waits to be written to disk.
const inSealed = 1 << 30

// StoredNumber returns the value by which snapshots and hashes refer to an open order's client
// order id: the position of that id in its table. The flag inSealed is added if the id is still in
// the older table, which waits to be written to disk. The parameter order is the order id.
func (s *Store) StoredNumber(order uint64, e *Entry) uint32 {
	if s.InSealed(order, e) {
		return e.Number | inSealed
	}
	return e.Number
}

// Relinker returns a function that connects a restored open order with the restored tables of ids.
// The caller must call that function for each open order, in the order of the snapshot. e.Number
// must be the value that StoredNumber returned.
func (s *Store) Relinker(c *state.Codec) func(order uint64, session uint16, e *Entry, slot uint32) {
	given := uint32(0)
	return func(order uint64, session uint16, e *Entry, slot uint32) {
		t := s.present
		if e.Number&inSealed != 0 {
			t, e.Number, s.left = s.sealed, e.Number&^inSealed, s.left+1
		} else if s.sealed != nil {
			e.carriedFrom = s.sealed.mark
		}
		switch number := e.Number & numberMask &^ changes; {
		case c.Format < 4:
			t.leadToOldOrder(c, MakeKey(session, &e.Name), e, &given)
		case t == nil || t == s.sealed && order > s.last || int(number) > t.size():
			c.Fail("order %d is of a table of ids that is not there", order)
		case t.leads[number].order&ended != 0:
			c.Fail("order %d is open and over", order)
		case t.leads[number].order == located && number != 0:
			t.leads[number].order = slot | located
		}
	}
}

// leadToOldOrder links an open order to its client order id, when a snapshot before format 4 is
// restored. Such a snapshot has no links, and its ids have no positions in the table. So the id
// gets the next free position, and *given counts the positions assigned so far. They cannot run
// out, because the table has at least as many ids as orders. Format 1 stored an open order's id
// only in the order, so that id is first added to the table.
func (t *Table) leadToOldOrder(c *state.Codec, k Key, e *Entry, given *uint32) {
	if c.Format == 1 && t.count+len(t.older) >= t.size() {
		c.Fail("%w", state.NoRoom("too many "+tooMany))
		return
	} else if c.Format == 1 {
		t.add(t.block(k), k, WasOrder, 0)
	}
	if e.Name[0] == Numbered {
		return
	}
	e.Number = t.number(k)
	if e.Number == 0 {
		*given++
		b := &t.blocks[t.block(k)]
		t.leads[*given].member = uint32(k.Member)<<memberShift | b.last
		b.last, e.Number = *given, *given
	}
	t.leads[e.Number].order = e.Number
}

// SnapshotBytes estimates the size of the store's snapshot sections.
func (s *Store) SnapshotBytes() (n int) {
	for _, t := range [...]*Table{s.present, s.sealed} {
		if t != nil {
			n += 8*t.count + 32*t.used + 64*len(t.outcomes)
		}
	}
	return n
}

// Hash adds the store to the rolling hash h. It gives up and returns false if stop returns true.
//
// The state hash has a fixed sequence, in which other data of the market lies between the table
// that takes new ids and the older ids. The callback between writes that data. The callback pass
// writes the market's progress in moving open orders' ids to the new table, as in CodeOlder. Each
// callback is nil under cluster versions that do not have its data.
func (s *Store) Hash(h uint64, between, pass func(*state.Codec), stop func() bool) (_ uint64, ok bool) {
	h, families, ok := s.present.hash(h, stop)
	if between != nil {
		h = state.HashOf(h, between)
	}
	if pass != nil {
		h = state.HashOf(h, func(c *state.Codec) { s.codeMarks(c, pass) })
	}
	if t := s.sealed; t != nil && ok {
		var sealed uint64
		h, sealed, ok = t.hash(h, stop)
		h = state.HashWords(h, sealed, uint64(t.numbered))
	}
	return state.HashWords(h, families, uint64(s.present.count), uint64(s.present.numbered)), ok
}

// hash adds the table's links from ids to orders, and the final states of ended orders, to the
// rolling hash h. The ids themselves are stored in blocks, and the result families is the sum of
// the blocks' hashes. It is a sum so that the order of the blocks does not matter, because
// snapshots from older releases order them differently.
func (t *Table) hash(h uint64, stop func() bool) (hash, families uint64, ok bool) {
	for i, l := range t.leads[1 : t.count+1] {
		if i%(8*state.ReadAtOnce) == 0 && stop() {
			return 0, 0, false
		}
		h = state.HashWords(h, l.word(uint32(i+1)))
	}
	for i := range len(t.outcomes) - 1 {
		if i%state.ReadAtOnce == 0 && stop() {
			return 0, 0, false
		}
		h = state.HashWords(h, state.Words(&t.outcomes[i+1])...)
	}
	for i := range t.used {
		if i%state.ReadAtOnce == 0 && stop() {
			return 0, 0, false
		}
		b := &t.blocks[i+1]
		families += state.HashWords(b.lo, uint64(b.hi)<<32|uint64(b.last), b.seen, b.orders)
	}
	for _, e := range t.older {
		families += state.HashWords(e.lo, uint64(e.hi))
	}
	return h, families, true
}
