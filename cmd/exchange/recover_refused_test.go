package main

import (
	"strings"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/remote"
)

// Replica 1 has a certificate that the other two do not trust, and those two trade on.
func TestRecoverRecommendsNoTakeoverFromMembersThatRefuse(t *testing.T) {
	members := []replica.Standing{{ID: 1, Running: true, Epoch: 1},
		{ID: 2, Error: "no", Refused: true}, {ID: 3, Error: "no", Refused: true}}
	var out strings.Builder
	printBest(&out, &remote.Recovery{Members: members, Survivors: replica.Survivors{Standings: members}})
	if !strings.Contains(out.String(), "may be trading") || !strings.Contains(out.String(), "correct the certificate") {
		t.Error(&out)
	}
}
