package table

import "math/bits"

// Chains are the heads of hash chains, which run through the entries of another table. They are
// hashed linearly: one chain at a time is split in two or joined with another. So the chains in use
// follow the number of entries, however many there may be at most, and stay in the cache.
type Chains struct {
	Heads []uint32 // entries, 0: none; only the first Count are in use
	Count uint32
	mask  uint32 // the largest power of two not above Count, less one
}

// FewestChains are always in use.
const FewestChains = 64

// NewChains has room for n chains. Reset must follow.
func NewChains(n int, old Chains) Chains {
	return Chains{Heads: Make(max(FewestChains, 1<<bits.Len(uint(n-1))), old.Heads)}
}

// Reset leaves so many empty chains, as far as there is room.
func (c *Chains) Reset(count int) {
	count = max(FewestChains, min(count, len(c.Heads)))
	c.Count, c.mask = uint32(count), 1<<(bits.Len(uint(count))-1)-1
	clear(c.Heads[:count])
}

// Head is the head of a hash's chain.
func (c *Chains) Head(hash uint32) *uint32 {
	i := hash & (2*c.mask + 1)
	split := uint32((uint64(i) - uint64(c.Count)) >> 63) // no branch: it could not be predicted
	return &c.Heads[i&(c.mask|-split)]
}

// Short tells whether there are fewer chains than wanted, and room for another.
func (c *Chains) Short(wanted int) bool { return wanted > int(c.Count) && int(c.Count) < len(c.Heads) }

// A Link gives an entry's hash, and where it names the next entry of its chain.
type Link func(entry uint32) (hash uint32, next *uint32)

// Split makes one chain more. It returns the first entry that the next Split will read.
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
