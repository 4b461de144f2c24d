//go:build planted

package names

import "testing"

func TestPlantedBugsAreFound(t *testing.T) {
	defer Plant("")
	for _, bug := range []string{"a name is looked up for each connection", "names are forgotten at a restart"} {
		if Plant(bug); len(outagesOfNameServers(t)) == 0 {
			t.Errorf("%s: not found", bug)
		}
	}
}
