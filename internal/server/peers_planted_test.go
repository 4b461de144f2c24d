//go:build planted

package server

import (
	"testing"

	"exchange/internal/planted"
)

func TestPlantedBugsOfJoiningAreFound(t *testing.T) {
	defer planted.Plant("")
	planted.Plant("a lost member holds back the rules of a host that joins")
	if checkRulesAfterAChange(t) == nil {
		t.Error("not found")
	}
}
