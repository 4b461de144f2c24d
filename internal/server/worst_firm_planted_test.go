//go:build planted

package server

import (
	"testing"

	"exchange/internal/planted"
)

// The test searches for the order flow with which one firm harms the others most. That search must
// find each of these deliberate bugs by itself, without starting from the known cases in
// knownWorstFirms.
func TestPlantedFaultsOfTheWorstFirmAreFound(t *testing.T) {
	plant := func(bug string) {
		planted.Plant(bug)
	}
	defer plant("")
	for _, bug := range []string{
		"price nodes have no shares", "a firm has any number of stops", "no firm gives way",
		"icebergs always trade part by part", "the inbox is first in, first out", "the stream takes the whole inbox",
	} {
		plant(bug)
		if err := searchWorstFirm(t, nil, 200); err == nil {
			t.Errorf("%s: not found", bug)
		} else {
			t.Logf("%s: %v", bug, err)
		}
	}
}
