// Package clientid remembers the client order ids of a trading day: which ids were used, which
// order each id refers to, and how that order ended. Store holds all this, and has its own snapshot
// sections and hash. The package knows an open order only by its Entry and its slot in package
// levels.
//
// The package uses these terms:
//   - An id is a client order id. The exchange's own id for an order is always called the order id.
//   - An OUCH id is an id whose first byte is Numbered. It holds a UserRefNum and a channel.
//   - A family is a group of up to 64 ids of one session that differ only at the end. The differing
//     part is the id's member (table.go).
//   - A table number counts the ids in a Table, from 1, as they are added. An order's table number
//     is that of its first id.
//   - A lead links an id to its order, and an outcome records how an order ended (outcome.go).
//   - New ids go into the present table. The sealed table has older ids, and waits to be written to
//     disk. A forgotten table is only on disk (seal.go).
package clientid

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"unsafe"

	"exchange/book/internal/state"
)

const (
	// Len is the maximum length of a client order id, in bytes.
	Len = 40
	// Numbered is the first byte of an OUCH id. The next four bytes are the UserRefNum, big-endian,
	// and the byte at the offset ChannelAt is the channel.
	Numbered  = 0x01
	ChannelAt = 5
)

// ID is a client order id (ClOrdID in FIX), padded with NULs on the right.
type ID = [Len]byte

// Bytes returns the id up to its first NUL. The result points into id.
func Bytes(id *ID) []byte {
	for i, w := range (*[Len / 8]uint64)(unsafe.Pointer(id)) {
		if nuls := nulsIn(w); nuls != 0 {
			return id[:8*i+bits.TrailingZeros64(nuls)/8]
		}
	}
	return id[:]
}

// Append returns append(dst, Bytes(id)...). It always copies all Len bytes, because a copy of fixed
// size needs no function call. So it may overwrite the Len bytes after the end of dst.
func Append(dst []byte, id *ID) []byte {
	at := len(dst)
	if cap(dst)-at < Len {
		dst = slices.Grow(dst, Len)
	}
	Set((*ID)(dst[at:at+Len]), id)
	var last uint64 // the first word that has a NUL
	switch a, b, c, d, e := words(id); {
	case nulsIn(a) != 0:
		last = a
	case nulsIn(b) != 0:
		at, last = at+8, b
	case nulsIn(c) != 0:
		at, last = at+16, c
	case nulsIn(d) != 0:
		at, last = at+24, d
	case nulsIn(e) != 0:
		at, last = at+32, e
	default:
		return dst[:at+Len]
	}
	return dst[:at+bits.TrailingZeros64(nulsIn(last))/8]
}

// nulsIn returns 0 if no byte of w is NUL. Otherwise the lowest set bit of the result lies in the
// first NUL byte.
func nulsIn(w uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	return (w - ones) &^ w & tops
}

func words(id *ID) (a, b, c, d, e uint64) {
	w := (*[Len / 8]uint64)(unsafe.Pointer(id))
	return w[0], w[1], w[2], w[3], w[4]
}

// Set does the same as *to = *from, but faster. For that assignment the compiler would copy the id
// twice, because it cannot know that two ids never overlap.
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

// Same reports whether two ids are equal. For OUCH ids it compares only the first 8 bytes, because
// the remaining bytes carry other fields of the order.
func Same(x, y *ID) bool {
	a, b := (*[Len / 8]uint64)(unsafe.Pointer(x)), (*[Len / 8]uint64)(unsafe.Pointer(y))
	return a[0] == b[0] && ((a[1]^b[1])|(a[2]^b[2])|(a[3]^b[3])|(a[4]^b[4]) == 0 || x[0] == Numbered)
}

// Hash adds an id to the rolling hash h. Most ids are short, so it skips the last 24 bytes if they
// are all zero.
func Hash(h uint64, id *ID) uint64 {
	a, b, c, d, e := words(id)
	h = state.Fold(h^a, b^state.K1)
	if c|d|e != 0 {
		h = state.Fold(state.Fold(h^c, d^state.K2)^e, state.K3)
	}
	return h
}

// salt makes the hash table's collision chains unpredictable. Without it, a client could choose ids
// that all fall into one chain, and each of its orders would be slower than the one before. Each
// process has a different salt. This is safe, because the chains are not part of the replicated
// state, and the result of a search does not depend on them.
var salt = [...]uint64{rand.Uint64(), rand.Uint64(), rand.Uint64(), rand.Uint64()}

// ChainHash returns the salted hash of a session's id, for the index of open orders. For an OUCH
// id, only the UserRefNum and the channel count. Every cancel waits for this hash, so it does as
// little work as possible. The id's last byte is simply added to the hash of the other bytes, which
// puts consecutive ids into neighbouring chains.
func ChainHash(session uint16, id *ID) uint32 {
	a, b, c, d, e := words(id)
	s := uint64(session)*state.K4 ^ salt[1]
	if b|c|d|e != 0 || a&0xff == Numbered {
		return longHash(s, id)
	}
	w := a << (bits.LeadingZeros64(a) & 56)
	return uint32(state.Fold(w<<8^salt[0], s)) + uint32(w>>56)
}

// longHash computes ChainHash for an id of more than 8 bytes, and for an OUCH id. Within each block
// of 2,048 UserRefNums, consecutive UserRefNums get consecutive hashes.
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
