package main

import (
	"strings"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/remote"
)

func TestRecoverOffersOnlyASetAsideThatIsPossible(t *testing.T) {
	for _, executed := range []bool{false, true} {
		var out strings.Builder
		r := new(remote.Recovery)
		r.Members = []replica.Standing{{ID: 1, Running: true, Poison: &replica.Poison{Entry: 7, Executed: executed}}}
		r.Survivors.Standings = r.Members
		if !printPoison(&out, r) || strings.Contains(out.String(), "--set-aside 7") == executed {
			t.Errorf("executed is %v, and recover says:\n%s", executed, &out)
		}
	}
}
