package depth

import (
	"math/rand/v2"
	"testing"
)

// The hash table gives the same results as a Go map while orders are added and removed. The test
// uses consecutive, widely spaced and random references.
func TestPlacesAreThoseOfAMap(t *testing.T) {
	for name, ref := range map[string]func(n uint64) uint64{
		"one after another": func(n uint64) uint64 { return n },
		"every 4096th":      func(n uint64) uint64 { return n << 12 },
		"in the high bits":  func(n uint64) uint64 { return n << 44 },
		"random":            func(n uint64) uint64 { return rand.New(rand.NewPCG(n, 1)).Uint64() },
	} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(7, 7))
			p, want := makePlaces(), map[uint64]uint32{}
			var live []uint64
			for n := range uint64(30_000) {
				r := ref(n)
				if _, known := p.get(r); known {
					t.Fatalf("%d is there before it comes", r)
				}
				p.put(r, uint32(n))
				want[r], live = uint32(n), append(live, r)
				for len(live) > 0 && random.IntN(20) < 9 {
					i := random.IntN(len(live))
					gone := live[i]
					p.remove(gone)
					delete(want, gone)
					live[i] = live[len(live)-1]
					live = live[:len(live)-1]
					if _, known := p.get(gone); known {
						t.Fatalf("%d is there after it went", gone)
					}
				}
			}
			for r, at := range want {
				if got, known := p.get(r); !known || got != at {
					t.Fatalf("%d is at %d, %v; want %d", r, got, known, at)
				}
			}
			if p.count != len(want) {
				t.Errorf("%d are counted, %d are there", p.count, len(want))
			}
		})
	}
}
