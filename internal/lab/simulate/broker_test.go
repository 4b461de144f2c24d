package simulate

import "testing"

// The first seeds with an omnibus participant are beyond those that TestSeeds usually plays.
func TestSeedsWithABroker(t *testing.T) {
	for _, seed := range []uint64{312, 319, 732} {
		if r := Run(seed, Options{}); r.Violation != "" {
			t.Errorf("seed %d: %s", seed, r.Violation)
		}
	}
}
