package feed

import (
	"encoding/binary"
	"fmt"
)

// The rolling hash: h begins at hashStart; for each message, for each of its 8-byte little-endian
// words (the last one filled up with zeros) and then for its length, h = (h xor x) * hashPrime mod
// 2^64, h = h xor (h >> 32). Every replica has the same h after the same number.
const (
	hashStart = 14695981039346656037
	hashPrime = 0x9E3779B97F4A7C15
	// hashEvery is how many messages lie between two hashes that are kept.
	hashEvery = 64
)

func hashWord(h, x uint64) uint64 {
	h = (h ^ x) * hashPrime
	return h ^ h>>32
}

func hashMessage(h uint64, message []byte) uint64 {
	n, rest := uint64(len(message)), message
	for ; len(rest) >= 8; rest = rest[8:] {
		h = hashWord(h, binary.LittleEndian.Uint64(rest))
	}
	switch {
	case len(rest) == 0:
	case n > 8:
		h = hashWord(h, binary.LittleEndian.Uint64(message[n-8:])>>(64-8*len(rest)))
	default:
		var tail [8]byte
		copy(tail[:], message)
		h = hashWord(h, binary.LittleEndian.Uint64(tail[:]))
	}
	return hashWord(h, n)
}

// HashAt gives the rolling hash over messages 1 to number, from the nearest hash that is kept:
// number lies between First-1 and Next-1, else the error is ErrDropped or ErrNotYet.
func (s *Store) HashAt(number uint64) (uint64, error) {
	dir := s.dir.Load()
	c := dir.find(number)
	if c == nil {
		// The hash before the first kept message is kept with it.
		if first := dir.chunks[0]; number+1 == first.first {
			return first.hashes[0], nil
		}
		return 0, fmt.Errorf("hash after message %d: %w", number, ErrDropped)
	}
	// not Next, which rises a little later: whoever has read a message gets its hash
	if number-c.first >= uint64(c.count.Load()) {
		return 0, fmt.Errorf("hash after message %d: %w", number, ErrNotYet)
	}
	i := uint32(number - c.first)
	at := i / hashEvery * hashEvery
	h := c.hashes[i/hashEvery]
	for ; at <= i; at++ {
		h = hashMessage(h, c.message(at))
	}
	return h, nil
}
