//go:build planted

package server

import "testing"

func TestPlantedBugsOfJoiningAreFound(t *testing.T) {
	defer Plant("")
	if Plant("a lost member holds back the rules of a host that joins"); checkRulesAfterAChange(t) == nil {
		t.Error("not found")
	}
}
