//go:build planted

package records

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"exchange/internal/planted"
)

// plantedFor is the bug that a process of TestPlantedBugsFailTheirTests has.
const plantedFor = "RECORDS_PLANTED_BUG"

func init() { planted.Plant(os.Getenv(plantedFor)) }

func TestPlantedBugsFailTheirTests(t *testing.T) {
	for _, c := range []struct{ bug, test, says string }{
		{"the journal is pruned without keeping its entries", "TestEveryTradeOutlivesTheJournal", "are missing"},
		{"records are removed without a warning", "TestADayIsRemovedForItsAgeOnlyAfterAWarning", "with a warning at"},
	} {
		run := exec.Command(os.Args[0], "-test.run", "^"+c.test+"$")
		run.Env = append(os.Environ(), plantedFor+"="+c.bug)
		if out, err := run.CombinedOutput(); err == nil || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: %v\n%s", c.bug, err, out)
		}
	}
}
