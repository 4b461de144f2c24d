//go:build planted

package gateway

import (
	"slices"
	"testing"

	"exchange/internal/planted"
)

// TestOUCHLoginOfTheOldSessionIsRejected finds the bug.
func TestPlantedLoginOfAnEndedStream(t *testing.T) {
	planted.Plant("an OUCH login continues an ended stream")
	t.Cleanup(func() { planted.Plant("") })
	if answers, _ := loginsOfTheOldSession(t); !slices.Contains(answers, "A DAY2 2") {
		t.Errorf("the bug is not found: %q", answers)
	}
}
