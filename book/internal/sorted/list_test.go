package sorted

import (
	"iter"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestListAgreesWithASortedSlice(t *testing.T) {
	keysOf := func(all iter.Seq2[uint64, *uint64]) (keys []uint64) {
		for key, value := range all {
			if *value != 3*key {
				t.Fatalf("key %d has the value %d", key, *value)
			}
			keys = append(keys, key)
		}
		return keys
	}
	var l List[uint64]
	var want []uint64
	random := rand.New(rand.NewPCG(1, 2))
	for step := range uint64(30_000) {
		key, grows := random.Uint64N(1000), step/5000%2 == 0
		if grows && step%3 == 0 {
			key = step % 5000 / 5
		}
		at, has := slices.BinarySearch(want, key)
		if found := l.Find(key); (found != nil) != has || l.Len() != len(want) {
			t.Fatalf("step %d: key %d gives %v among %d, want %v among %d", step, key, found, l.Len(), has, len(want))
		}
		if value := 3 * key; grows && !has {
			l.Insert(key, &value)
			want = slices.Insert(want, at, key)
		} else if !grows || step%7 == 0 {
			l.Delete(key)
			want = slices.DeleteFunc(want, func(k uint64) bool { return k == key })
		}
		if step%10 == 0 {
			below := keysOf(l.Below(key + 1))
			slices.Reverse(below)
			if got := append(below, keysOf(l.Above(key))...); !slices.Equal(got, want) {
				t.Fatalf("step %d: around %d the list has %v, want %v", step, key, got, want)
			}
		}
	}
}
