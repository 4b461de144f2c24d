//go:build planted

package server

import "testing"

func TestPlantedBugsOfIdentityAreFound(t *testing.T) {
	defer Plant("")
	for bug, check := range map[string]func(*testing.T) error{
		"a command for another cluster is carried out":            checkRequestsOfHosts,
		"a lost member holds back the rules of a host that joins": checkRulesAfterAChange,
	} {
		if Plant(bug); check(t) == nil {
			t.Errorf("%s: not found", bug)
		}
	}
}
