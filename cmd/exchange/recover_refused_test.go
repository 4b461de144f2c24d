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

func TestRecoverDoesNotSayThatALateMemberIsDown(t *testing.T) {
	members := []replica.Standing{{ID: 1, Late: true, Epoch: 1}, {ID: 2, Late: true, Error: "no answer in time"}}
	var out strings.Builder
	r := &remote.Recovery{Members: members, Survivors: replica.Survivors{Standings: members}}
	err := printRecovery(&out, r, false, false)
	if err != nil || strings.Count(out.String(), " unknown ") != 2 || strings.Contains(out.String(), "start") {
		t.Error(&out, err)
	}
}
