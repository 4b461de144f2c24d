//go:build planted

package membership

import (
	"strings"
	"testing"

	"exchange/internal/planted"
)

func TestPlantedBugsAreFound(t *testing.T) {
	defer planted.Plant("")
	for _, bug := range []string{"a member hands out its own settings", "a host takes the settings of the member that it asks"} {
		planted.Plant(bug)
		if len(wrongSettings(t)) == 0 {
			t.Errorf("%s: not found", bug)
		}
	}
	planted.Plant("a member that answers is awaited for ever")
	if err := awaitMember(t, "follower"); strings.Contains(err.Error(), "no progress") {
		t.Errorf("the endless wait is not found: %v", err)
	}
}
