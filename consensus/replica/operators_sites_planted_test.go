//go:build planted

package replica

import (
	"strings"
	"testing"

	"exchange/internal/planted"
)

func TestPlantedFaultsOfTakeOversAreFound(t *testing.T) {
	defer planted.Plant("")
	for _, bug := range []string{"a start does not ask for a takeover", "a living cluster ignores a takeover"} {
		planted.Plant(bug)
		for seed := uint64(1); ; seed++ {
			if o := operateSites(t, seed); o.finding != nil && strings.Contains(o.finding.Error(), "although it reaches") {
				t.Logf("%s: seed %d", bug, seed)
				break
			} else if seed == 40 {
				t.Fatalf("%s: not found", bug)
			}
		}
	}
}
