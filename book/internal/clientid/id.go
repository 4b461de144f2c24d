// Package clientid remembers the client order ids of a day: which were used, which order each one
// leads to, and what became of that order. Store is the whole of it, with its snapshot sections and
// its hash. The package knows an open order only by its Entry and its slot.
package clientid

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"unsafe"

	"exchange/book/internal/state"
)

const (
	// Len is the longest id, in bytes.
	Len = 40
	// Numbered is the first byte of an id that is a number, ChannelAt where that has its channel.
	Numbered  = 0x01
	ChannelAt = 5
)

// ID is a client's own name for an order (FIX ClOrdID), padded with NULs on the right.
type ID = [Len]byte

// Bytes is the id up to its first NUL.
func Bytes(id *ID) []byte {
	for i, w := range (*[Len / 8]uint64)(unsafe.Pointer(id)) {
		if nuls := nulsIn(w); nuls != 0 {
			return id[:8*i+bits.TrailingZeros64(nuls)/8]
		}
	}
	return id[:]
}

// Append is append(dst, Bytes(id)...). It copies the whole id, which needs no call, and may so
// overwrite the Len bytes after dst.
func Append(dst []byte, id *ID) []byte {
	at := len(dst)
	if cap(dst)-at < Len {
		dst = slices.Grow(dst, Len)
	}
	Set((*ID)(dst[at:at+Len]), id)
	if a, b, c, d, e := words(id); (nulsIn(a) | nulsIn(b) | nulsIn(c) | nulsIn(d) | nulsIn(e)) == 0 {
		return dst[:at+Len]
	}
	return dst[:at+len(Bytes(id))]
}

// nulsIn is not 0 if a word has a NUL. Its lowest bit is that of the first one.
func nulsIn(w uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	return (w - ones) &^ w & tops
}

func words(id *ID) (a, b, c, d, e uint64) {
	w := (*[Len / 8]uint64)(unsafe.Pointer(id))
	return w[0], w[1], w[2], w[3], w[4]
}

// Set is *to = *from. The compiler would copy twice, since it cannot know that ids never overlap.
func Set(to, from *ID) {
	type parts struct {
		front, middle [16]byte
		back          [Len - 32]byte
	}
	t, f := (*parts)(unsafe.Pointer(to)), (*parts)(unsafe.Pointer(from))
	t.front = f.front
	t.middle = f.middle
	t.back = f.back
}

// Same tells whether two ids name the same order. Of a number only the first word counts.
func Same(x, y *ID) bool {
	a, b := (*[Len / 8]uint64)(unsafe.Pointer(x)), (*[Len / 8]uint64)(unsafe.Pointer(y))
	return a[0] == b[0] && ((a[1]^b[1])|(a[2]^b[2])|(a[3]^b[3])|(a[4]^b[4]) == 0 || x[0] == Numbered)
}

// Hash takes an id into a rolling hash; most ids are short.
func Hash(h uint64, id *ID) uint64 {
	a, b, c, d, e := words(id)
	h = state.Fold(h^a, b^state.K1)
	if c|d|e != 0 {
		h = state.Fold(state.Fold(h^c, d^state.K2)^e, state.K3)
	}
	return h
}

// salt keeps a client from choosing ids that share one chain, which would make each of its orders
// slower than the last. It differs between processes: chains are no part of the state, and what a
// search finds does not depend on them.
var salt = [...]uint64{rand.Uint64(), rand.Uint64(), rand.Uint64(), rand.Uint64()}

// ChainHash is an id's hash, the same for all that a number's id carries along. A cancel waits for
// it, so it is as short as may be: the last byte is added to the hash of what stands before.
func ChainHash(session uint16, id *ID) uint32 {
	a, b, c, d, e := words(id)
	s := uint64(session)*state.K4 ^ salt[1]
	if b|c|d|e != 0 || a&0xff == Numbered {
		return longHash(s, id)
	}
	w := a << (bits.LeadingZeros64(a) & 56)
	return uint32(state.Fold(w<<8^salt[0], s)) + uint32(w>>56)
}

// longHash is ChainHash of an id of more than one word, or of a number. Two thousand numbers that
// follow each other have chains that do.
func longHash(s uint64, id *ID) uint32 {
	a, b, c, d, e := words(id)
	if a&0xff == Numbered {
		number := uint64(bits.ReverseBytes32(uint32(a >> 8)))
		return uint32(state.Fold(number>>11^salt[0], a>>(8*ChannelAt)&0xff<<16^s)) + uint32(number&2047)
	}
	w, rest := b, uint64(0)
	if c|d|e != 0 {
		rest = state.Fold(b^salt[2], state.K5)
		switch {
		case e != 0:
			w, rest = e, state.Fold(c^rest, d^salt[3])
		case d != 0:
			w, rest = d, state.Fold(c^rest, state.K3)
		default:
			w = c
		}
	}
	w <<= bits.LeadingZeros64(w) & 56
	return uint32(state.Fold(w<<8^rest^salt[0], a^s)) + uint32(w>>56)
}
