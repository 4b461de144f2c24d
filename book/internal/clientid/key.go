package clientid

import (
	"math/bits"

	"exchange/book/internal/state"
)

// Key identifies a session's id in a Table. Lo and Hi identify the id's family, which is a group of
// up to 64 ids that differ only at the end. Member identifies the id within the family.
//
// Lo and the upper bits of Hi are a hash. The lowest lastBits bits of Hi are not hashed, and come
// from the end of the family's text (splitWord).
type Key struct {
	Lo     uint64
	Hi     uint32
	Member uint8
}

const lastBits = 9

// An id is split into its end (the member) and the rest, which it shares with similar ids (its
// family). One of these marker bytes replaces the end before the rest is hashed. The marker says
// how the id was split, so two different ids never have both the same hashed text and the same
// member.
const (
	familyTens  = 0xe0 // replaces the last two digits
	familyDigit = 0xe8 // replaces a last digit that does not follow another digit
	familyOther = 0xf0 // replaces any other last byte; that byte's two highest bits are added to the marker
)

// MakeKey returns the key of a session's id. It takes Key.Member from the id's last 8-byte word
// that is not zero. No branch depends on the values of the digits, because the processor could not
// predict such a branch.
func MakeKey(session uint16, id *ID) Key {
	a, b, c, d, e := words(id)
	if a&0xff == Numbered {
		return numberedKey(session, a)
	}
	s := uint64(session) * state.K4
	if b|c|d|e == 0 {
		w, upper, member := splitWord(a)
		lo, hi := state.Fold(w^state.K0, s^state.K1), state.Fold(w^state.K2, s^state.K3)
		return Key{lo ^ hi>>7, uint32(hi)<<lastBits | uint32(upper), uint8(member)}
	}
	var upper, member uint64
	switch {
	case e != 0:
		e, upper, member = splitWord(e)
	case d != 0:
		d, upper, member = splitWord(d)
	case c != 0:
		c, upper, member = splitWord(c)
	default:
		b, upper, member = splitWord(b)
	}
	lo, hi := hashTwice(a, b^s, c, d, e)
	return Key{lo, uint32(hi)<<lastBits | uint32(upper), uint8(member)}
}

// splitWord splits the last word of an id into three results:
//   - The result member comes from the last two digits, or else from the last byte. Two digits have
//     100 values, so they need two families: one for 00 to 59, and one for 60 to 99.
//   - The result upper is twice the byte before the member, plus 1 in the family for 60 to 99.
//   - The result left has the remaining bytes, and a marker such as familyTens in place of the
//     member.
//
// The results for an empty id have no meaning.
func splitWord(w uint64) (left, upper, member uint64) {
	at := uint(63-bits.LeadingZeros64(w)) & 56 // the bit position of the last byte that is not zero
	end := w >> at
	digit, ten := end-'0', w>>((at-8)&63)&0xff-'0' // if w has only one byte, the byte before it reads as 0
	var mark uint64
	switch {
	case digit > 9:
		mark, member = familyOther|end>>6, end&63
	case ten > 9:
		mark, member = familyDigit, digit
	default:
		at = (at - 8) & 63
		upper = (ten + 10) >> 4 // 1 if the tens digit is 6 or more
		mark, member = familyTens, ten*10+digit-60*upper
	}
	w &= 1<<at - 1
	before := (at - 8) & 63 // if no byte precedes the member, this is 56, and w is 0 at that position
	upper |= w >> before << 1
	return w&(1<<before-1) | mark<<(at&63), upper, member
}

// numberedKey is MakeKey for an OUCH id. The parameter word is the id's first 8 bytes. Each block
// of 64 UserRefNums is one family, so its keys differ only in Member. Consecutive families mostly
// differ only in the lowest bits of Hi, so they go into neighbouring hash chains.
func numberedKey(session uint16, word uint64) Key {
	number := uint64(bits.ReverseBytes32(uint32(word >> 8)))
	s := (uint64(session) | word>>(8*ChannelAt)&0xff<<16) * state.K4
	lo, hi := state.Fold(number>>11^state.K0, s^state.K1), state.Fold(number>>11^state.K2, s^state.K3)
	return Key{lo ^ hi>>7, uint32(hi)<<lastBits | uint32(number>>6)&31, uint8(number & 63)}
}

// hashTwice returns two independent 64-bit hashes of the five words of an id.
func hashTwice(a, b, c, d, e uint64) (lo, hi uint64) {
	lo, hi = state.Fold(a^state.K0, b^state.K1), state.Fold(a^state.K2, b^state.K3)
	if c|d|e != 0 {
		x := state.Fold(c^state.K2, d^state.K1) ^ state.Fold(e^state.K5, state.K0)
		y := state.Fold(c^state.K4, d^state.K5) ^ state.Fold(e^state.K3, state.K2)
		lo, hi = state.Fold(lo^x, state.K3), state.Fold(hi^y, state.K5)
	}
	return lo ^ hi>>7, hi
}
