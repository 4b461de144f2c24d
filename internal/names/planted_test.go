//go:build planted

package names

import (
	"testing"

	"exchange/internal/planted"
)

func TestPlantedBugsAreFound(t *testing.T) {
	defer planted.Plant("")
	for _, bug := range []string{"a name is looked up for each connection", "names are forgotten at a restart"} {
		planted.Plant(bug)
		if len(outagesOfNameServers(t)) == 0 {
			t.Errorf("%s: not found", bug)
		}
	}
}
