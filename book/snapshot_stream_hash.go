package book

import (
	"math/bits"
	"unsafe"

	"exchange/book/internal/state"
)

// The rolling hash rolls over every command and the events that followed from it. Their fixed
// words (command_added_fields.go) are taken in by rounds of AES (as x86's AESENC makes them),
// since processors do one of those on 16 bytes in a cycle: four lanes take 16 bytes each in turn,
// what is left of a command goes to the first ones and its last word to the fourth. Behind a
// command's last event the lanes go into one another, and what they have become is multiplied into
// the hash:
//
//	h = fold(h^time^low, high^K3) + K1
//
// What a command and its events become does not depend on what came before, so a processor can be
// at several commands at a time. rollSoft is the same for processors of which we use no such
// instructions, and says what is meant. It is a checksum among friends: who can choose commands can
// make two of one hash.

// roll takes a command and its events into the rolling hash.
func roll(h uint64, time int64, c *Command, events []Event) uint64 {
	fees := int64(0)
	for i := range events {
		fees |= events[i].Fee | events[i].SellFee // all added fields
	}
	switch {
	case !hasAES:
		h = rollSoft(h, time, c, events)
	case fees == 0 && !c.HasAddedFields(): // the fast path
		return rollAES(h^uint64(time), c, unsafe.SliceData(events), len(events))
	default:
		h = rollAES(h^uint64(time), c, unsafe.SliceData(events), len(events))
	}
	h = hashAdded(h, 0, c.added())
	for i := range events {
		if e := &events[i]; e.Fee|e.SellFee != 0 {
			h = hashAdded(h, i+1, e.added())
		}
	}
	return h
}

// block is what an AES round works on, low word first.
type block [2]uint64

type fourLanes [4]block

// lanes are where the four lanes begin: digits of pi.
var lanes = fourLanes{
	{0x243f6a8885a308d3, 0x13198a2e03707344}, {0xa4093822299f31d0, 0x082efa98ec4e6c89},
	{0x452821e638d01377, 0xbe5466cf34e90c6c}, {0xc0ac29b7c97c50dd, 0x3f84d5b5b5470917},
}

// rollSoft takes in the fixed words, by table.
func rollSoft(h uint64, time int64, c *Command, events []Event) uint64 {
	l := lanes
	l.take(c.words()[:fixedCommandWords])
	for i := range events {
		l.take(events[i].words()[:fixedEventWords])
	}
	return l.fold(h, time)
}

// fold takes what the lanes have become into the rolling hash.
func (l *fourLanes) fold(h uint64, time int64) uint64 {
	x, y := aesRound(l[0], l[2]), aesRound(l[1], l[3])
	x = aesRound(x, y)
	x = aesRound(aesRound(x, lanes[0]), lanes[1])
	return state.Fold(h^uint64(time)^x[0], x[1]^state.K3) + state.K1
}

func (l *fourLanes) take(w []uint64) {
	i := 0
	for ; i+2 <= len(w); i += 2 {
		lane := &l[i/2%4]
		*lane = aesRound(*lane, block{w[i], w[i+1]})
	}
	if i < len(w) {
		l[3] = aesRound(l[3], block{w[i]})
	}
}

// aesTable has, for each byte of a column's first row, what the substitution and the mixing of
// columns make of it; other rows' are the same, turned.
var aesTable = makeAESTable()

func makeAESTable() (t [256]uint32) {
	double := func(b byte) byte { return b<<1 ^ b>>7*0x1b }
	// p runs through the powers of 3, q through those of its inverse.
	p, q := byte(1), byte(1)
	set := func(at, s byte) {
		s ^= 0x63
		t[at] = uint32(double(s)) | uint32(s)<<8 | uint32(s)<<16 | uint32(double(s)^s)<<24
	}
	set(0, 0)
	for {
		p ^= double(p)
		q ^= q << 1
		q ^= q << 2
		q ^= q << 4
		q ^= q >> 7 * 0x09
		set(p, q^bits.RotateLeft8(q, 1)^bits.RotateLeft8(q, 2)^bits.RotateLeft8(q, 3)^bits.RotateLeft8(q, 4))
		if p == 1 {
			return t
		}
	}
}

// aesRound is one round of AES encryption (FIPS 197, section 5.1): bytes substituted, rows shifted,
// columns mixed, and the key added.
func aesRound(state, key block) block {
	at := func(i int) byte { return byte(state[i/8&1] >> (i % 8 * 8)) }
	var out block
	for column := range 4 {
		v := uint32(0)
		for row := range 4 {
			v ^= bits.RotateLeft32(aesTable[at((4*column+5*row)%16)], 8*row)
		}
		out[column/2] |= uint64(v) << (column % 2 * 32)
	}
	return block{out[0] ^ key[0], out[1] ^ key[1]}
}
