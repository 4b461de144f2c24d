package book

import (
	"bytes"

	"exchange/book/internal/state"
)

// New details are appended to the table, which has no index. But most firms repeat a few accounts
// and parties all day. A copy for each order would fill memory, snapshots and the disk. So a cache
// of a fixed size remembers the details that were added last, and equal details share their number.
//
// The cache decides which numbers the orders get, so it must give the same results on all replicas.
// It depends only on the last recentAge entries of the table, and a restore builds it from those.

const (
	// A bucket fills one cache line of the processor. The cache takes 256 KiB.
	recentBuckets, recentInBucket = 1 << 12, 8
	// recentAge is the highest age of a details number that the cache returns.
	recentAge = recentBuckets * recentInBucket
)

type recentDetails [recentBuckets]recentBucket

// recentBucket has the last entries that were added with its bits in their hash, newest first. The
// tag has further bits of that hash, so that a lookup seldom reads other details than its own.
type recentBucket [recentInBucket]struct{ tag, number uint32 }

func (r *recentDetails) bucketOf(encoded []byte) (b *recentBucket, tag uint32) {
	hash := state.HashBytes(state.Seed, encoded)
	return &r[hash%recentBuckets], uint32(hash >> 32)
}

// cache makes the cache at its first use, so that a market without details does not pay for it.
func (t *DetailsTable) cache() *recentDetails {
	if t.recent == nil {
		t.recent = new(recentDetails)
	}
	return t.recent
}

func (b *recentBucket) put(tag, number uint32) {
	copy(b[1:], b[:])
	b[0].tag, b[0].number = tag, number
}

// recentNumber returns the number of recent details that are equal to t.key, or else adds t.key.
func (t *DetailsTable) recentNumber() uint32 {
	b, tag := t.cache().bucketOf(t.key)
	for i := range b {
		if e := &b[i]; e.tag == tag && t.age(e.number) <= recentAge && t.has(e.number, t.key) {
			return e.number
		}
	}
	number := t.add(bytes.Clone(t.key))
	b.put(tag, number)
	return number
}

// rememberRecent fills the cache from the table.
func (t *DetailsTable) rememberRecent() {
	t.appends, t.recent, t.index = true, nil, detailsIndex{}
	v := t.view.Load()
	for number := t.next - min(t.age(t.reusable), recentAge); number != t.next; number++ {
		if encoded := v.at(number); encoded != nil && number != noDetails {
			b, tag := t.cache().bucketOf(encoded)
			b.put(tag, number)
		}
	}
}
