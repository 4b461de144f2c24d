package table

import "math/bits"

// Chains holds the heads of the chains of a hash table. The entries and their links are in another
// table, which the caller owns.
//
// Chains uses linear hashing: it grows by splitting one chain in two, and shrinks by joining two
// chains. So the number of chains in use follows the current number of entries and not the
// capacity, and the heads in use are more likely to be in the cache.
type Chains struct {
	Heads []uint32 // each chain's first entry, or 0 if it is empty; only the first Count are in use
	Count uint32
	mask  uint32 // 2^k - 1, where 2^k is the largest power of two that is at most Count
}

// FewestChains is the minimum number of chains in use.
const FewestChains = 64

// NewChains allocates room for at least n chains, and reuses the memory of old if it has the right
// size. The caller must call Reset before it uses the chains.
func NewChains(n int, old Chains) Chains {
	return Chains{Heads: Make(max(FewestChains, 1<<bits.Len(uint(n-1))), old.Heads)}
}

// Reset empties the table, and puts count chains in use. It uses at least FewestChains, and at most
// len(c.Heads).
func (c *Chains) Reset(count int) {
	count = max(FewestChains, min(count, len(c.Heads)))
	c.Count, c.mask = uint32(count), 1<<(bits.Len(uint(count))-1)-1
	clear(c.Heads[:count])
}

// Head returns a pointer to the head of the chain that a hash belongs to.
func (c *Chains) Head(hash uint32) *uint32 {
	i := hash & (2*c.mask + 1)
	// split is 1 if i < c.Count, and otherwise 0. A branch here would often be mispredicted.
	split := uint32((uint64(i) - uint64(c.Count)) >> 63)
	return &c.Heads[i&(c.mask|-split)]
}

// Short reports whether the count of chains in use is below the wanted count, and there is room for
// another chain.
func (c *Chains) Short(wanted int) bool { return wanted > int(c.Count) && int(c.Count) < len(c.Heads) }

// A Link returns an entry's hash, and a pointer to the field that holds the next entry of its
// chain.
type Link func(entry uint32) (hash uint32, next *uint32)

// Split adds a chain, by splitting an existing chain in two. It returns the first entry that the
// next Split will read, so that the caller can prefetch that entry.
func (c *Chains) Split(link Link) (ahead uint32) {
	to, wide := &c.Heads[c.Count], 2*c.mask+1
	*to = 0
	for at := &c.Heads[c.Count&c.mask]; *at != 0; {
		if hash, next := link(*at); hash&wide == c.Count {
			*at, *next, *to = *next, *to, *at
		} else {
			at = next
		}
	}
	c.Count++
	if c.Count > wide {
		c.mask = wide
	}
	return c.Heads[c.Count&c.mask]
}

// Join undoes the last Split.
func (c *Chains) Join(link Link) {
	c.Count--
	if c.Count <= c.mask {
		c.mask >>= 1
	}
	at := &c.Heads[c.Count&c.mask]
	for *at != 0 {
		_, at = link(*at)
	}
	*at = c.Heads[c.Count]
}
