package oldids

import (
	"math/bits"
	"slices"

	"exchange/book"
)

// A filter is a Bloom filter of families of ids. Each family sets one bit in every word of a single
// cache line. About one lookup in ten thousand is a false positive.
type filter [][8]uint64

const (
	// familiesPerLine is how many families share a filter line of 512 bits, which gives each family
	// about 24 bits.
	familiesPerLine = 21
	// MemoryPerID is the most memory, in bytes, that an id on disk needs. An id needs that much if
	// it is the only member of its family.
	MemoryPerID = 3
)

// A probe has the two hashes of a family of ids. The first selects a line in a filter, and the
// second selects the bits in that line.
type probe struct{ line, bits uint64 }

func probeOf(f book.IDFamily) probe {
	line := mix(f.Lo + uint64(f.Hi)*0x9e3779b97f4a7c15)
	return probe{line, mix(line)}
}

// mix scrambles the bits of x with the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// scale maps a hash evenly to a number from 0 to n-1.
func scale(hash uint64, n int) int {
	place, _ := bits.Mul64(hash, uint64(n))
	return int(place)
}

func newFilter(families int) filter { return make(filter, families/familiesPerLine+1) }

func (f filter) add(p probe) {
	line := &f[scale(p.line, len(f))]
	for i := range line {
		line[i] |= 1 << (p.bits >> (6 * i) & 63)
	}
}

// has reports whether the filter may contain the family with the hashes p.
func (f filter) has(p probe) bool {
	line, all := &f[scale(p.line, len(f))], uint64(1)
	for i := range line {
		all &= line[i] >> (p.bits >> (6 * i) & 63)
	}
	return all != 0
}

// anyHas reports whether any of the filters may contain the family with the hashes p.
func anyHas(filters []filter, p probe) bool {
	for some := range slices.Chunk(filters, 64) {
		// The first pass tests one word of each filter without a branch, so that the cache misses
		// overlap.
		may := uint64(0)
		for i, f := range some {
			may |= (f[scale(p.line, len(f))][0] >> (p.bits & 63) & 1) << (i & 63)
		}
		for ; may != 0; may &= may - 1 {
			if some[bits.TrailingZeros64(may)].has(p) {
				return true
			}
		}
	}
	return false
}
