package ws

import "testing"

// A ring must keep exactly its newest elements, also across the boundaries of the blocks in which
// it allocates them (ringPiece). No element may move in memory while the ring grows.
func TestRingKeepsTheLastRecords(t *testing.T) {
	for _, bound := range []uint64{1, ringPiece - 1, ringPiece, ringPiece + 1, 3*ringPiece + 7} {
		r := makeRing(int(bound))
		var first *record
		for n := uint64(1); n <= 3*bound; n++ {
			if got := r.add(&record{order: n}); got != n {
				t.Fatalf("bound %d: record %d has number %d", bound, n, got)
			}
			if n == 1 {
				first = r.at(1)
			}
			if n <= bound && r.at(1) != first {
				t.Fatalf("bound %d: record %d has moved the first", bound, n)
			}
			oldest := n - min(n, bound) + 1
			if r.at(oldest).order != oldest || r.at(n).order != n || r.at(oldest-1) != nil || r.at(n+1) != nil {
				t.Fatalf("bound %d: it does not have exactly %d to %d", bound, oldest, n)
			}
		}
	}
}
