package book

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// family is what is known of the family of an id that a session used last: the next one, if it
// counts up, has all of its key in common with it but the last two digits. It saves most of what a
// key takes and is no part of the state: it says what makeKey and block say, or nothing.
type family struct {
	// words are the id's without the two digits, mask what of them is without. The id has up
	// to four words, none of them empty.
	words, mask [4]uint64
	// kin is mask without the family's last byte: keys that differ in that only have all else in
	// common, so assembly goes from one hundred to the next by itself.
	kin    [4]uint64
	lo     uint64
	hi     uint32    // of the half that has member 0 to 59
	blocks [2]uint32 // where the halves' blocks are, nowhere: not known
	digits uint8     // where the first of the two is, in bytes
	_      uint64    // words and masks are aligned
}

// nowhere is no block's place.
const nowhere = ^uint32(0)

// unknown is the family of the empty id only, for which note is not asked.
var unknown = family{mask: wholeID, kin: wholeID, blocks: [2]uint32{nowhere, nowhere}}

var wholeID = [4]uint64{^uint64(0), ^uint64(0), ^uint64(0), ^uint64(0)}

// holds tells whether an id is of the family, if it ends in two digits.
func (r *family) holds(id *ClientID) bool {
	a, b, c, d, e := idWords(id)
	return (a^r.words[0])&r.mask[0]|(b^r.words[1])&r.mask[1]|(c^r.words[2])&r.mask[2]|(d^r.words[3])&r.mask[3]|e == 0
}

// use says what a session's id is used for.
type use uint8

const (
	forOrder   use = iota // to enter one
	forRequest            // to cancel one
)

// note adds an id that is neither empty nor a number, if it was never seen. The table must not be
// full, and have no older ones.
func (t *identities) note(session uint16, id *ClientID, u use) bool {
	r := &t.recent[session][u&1]
	if r.holds(id) {
		both := uint64(binary.LittleEndian.Uint16(id[r.digits&31:]))
		ten, digit := both&0xff-'0', both>>8-'0'
		member := ten*10 + digit
		half := (member + 4) >> 6 // 1 from 60 on
		if at := r.blocks[half&1]; ten <= 9 && digit <= 9 && int(at) < len(t.blocks) {
			b := &t.blocks[at]
			bit := uint64(1) << ((member - 60*half) & 63)
			if b.seen&bit != 0 {
				return false
			}
			b.seen |= bit
			if u == forOrder {
				b.orders |= bit
			}
			t.count++
			t.lead(b, uint32(member-60*half))
			return true
		}
	}
	return t.noteNew(session, id, u, r)
}

// noteNew is note of an id whose block is not known.
func (t *identities) noteNew(session uint16, id *ClientID, u use, r *family) bool {
	k := makeKey(session, id)
	at := t.block(k)
	if t.blocks[at].seen>>(k.member&63)&1 != 0 {
		return false
	}
	at = t.add(at, k, u == forOrder)
	if r.lo == k.lo && r.hi == k.hi&^1 && r.holds(id) {
		r.blocks[k.hi&1] = at
		return true
	}
	r.learn(id, k, at)
	if k.hi&1 == 0 && k.member < foreseeBelow && *r != unknown {
		t.foresee(session, id, int(r.digits))
	}
	return true
}

// foreseeBelow: who begins a family with one of its first members is likely to go through all of
// it, and on to the next one.
const foreseeBelow = 10

// foresee asks for the chains of the next thousand ids, which lie together anywhere in memory: when
// the ids come to them they would have to be waited for. tens is where the id has the first of its
// last two digits, in bytes.
func (t *identities) foresee(session uint16, id *ClientID, tens int) {
	next, ok := following(id, tens-1)
	if !ok {
		return
	}
	k := makeKey(session, &next)
	prefetch(unsafe.Pointer(t.home(k)), unsafe.Pointer(t.home(idKey{lo: k.lo, hi: k.hi + 16})))
}

// following counts up the number that an id has before a place, if that needs no more digits.
func following(id *ClientID, place int) (next ClientID, ok bool) {
	next = *id
	for at := place - 1; at >= 0; at-- {
		switch d := next[at]; {
		case d == '9':
			next[at] = '0'
		case '0' <= d && d < '9':
			next[at]++
			return next, true
		default:
			return next, false
		}
	}
	return next, false
}

// learn notes the family of an id of up to four words that ends in two digits of one word, and its
// block, which no other family has before the table is cleared. Of other ids no family is known.
func (r *family) learn(id *ClientID, k idKey, at uint32) {
	*r = unknown
	a, b, c, d, e := idWords(id)
	words, last := [4]uint64{a, b, c, d}, 0
	for last < 3 && words[last+1] != 0 {
		last++
	}
	w := words[last]
	end := uint(63-bits.LeadingZeros64(w)) & 56
	if w == 0 || e != 0 || last < 3 && d != 0 || last < 2 && c != 0 ||
		end == 0 || w>>end-'0' > 9 || w>>(end-8)&0xff-'0' > 9 {
		return
	}
	both := ^(uint64(0xffff) << (end - 8))
	r.words, r.digits = words, uint8(8*last)+uint8(end/8-1)
	r.mask[last] = both
	r.words[last] &= both
	if r.kin = r.mask; end >= 16 && r.digits > 1 { // the first byte says what kind of id it is
		r.kin[last] &^= 0xff << (end - 16)
	}
	r.lo, r.hi = k.lo, k.hi&^1
	r.blocks[k.hi&1] = at
}
