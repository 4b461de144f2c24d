package levels

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// Hash chains must be short for all common styles of client order id. The test counts the other
// orders that a lookup passes before it finds its own. With random hashes, the average would be
// about 0.5. The test allows an average of 1.
func TestChainsAreShort(t *testing.T) {
	for form, id := range map[string]func(n int, r *rand.Rand) string{
		"numbers":        func(n int, _ *rand.Rand) string { return fmt.Sprint(n) },
		"zeros in front": func(n int, _ *rand.Rand) string { return fmt.Sprintf("ORD-%012d", n) },
		"date in front":  func(n int, _ *rand.Rand) string { return fmt.Sprintf("20261124-%d", n) },
		"letter behind":  func(n int, _ *rand.Rand) string { return fmt.Sprintf("%dA", n) },
		"hexadecimal":    func(n int, _ *rand.Rand) string { return fmt.Sprintf("%08x", n) },
		"chance":         func(_ int, r *rand.Rand) string { return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64()) },
	} {
		t.Run(form, func(t *testing.T) {
			const orders, stay = 120_000, 20_000
			p, r := NewStore(orders, 0, 0, new(Store)), rand.New(rand.NewPCG(1, 5))
			var live []uint32
			for n := range orders {
				name := name(id(n, r))
				slot, _ := p.Take(1, &name)
				live = append(live, slot)
				if len(live) > stay {
					k := r.IntN(len(live))
					p.Release(live[k])
					live[k] = live[len(live)-1]
					live = live[:len(live)-1]
				}
			}
			wrong := 0
			for _, slot := range live {
				at := *p.byName.Head(p.At(slot).hash)
				for ; at != slot; at = p.At(at).sameChain {
					wrong++
				}
			}
			if mean := float64(wrong) / float64(len(live)); mean > 1 {
				t.Errorf("%.2f other orders stand before one in its chain", mean)
			} else {
				t.Logf("%.2f", mean)
			}
		})
	}
}
