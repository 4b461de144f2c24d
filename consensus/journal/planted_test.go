//go:build planted

package journal_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"exchange/internal/consensus/simdisk"
	"exchange/internal/planted"
)

// A planted bug is a deliberate bug that a test can switch on. The random runs of TestPowerCuts and
// TestSilentFaults must find each one within 1,000 seeds.
func TestPlantedBugsAreFound(t *testing.T) {
	silent := simdisk.Faults{Lost: 0.01, Misdirected: 0.01, Changed: 0.01}
	for _, c := range []struct {
		bug    string
		faults simdisk.Faults
	}{
		{"stored before the sync", simdisk.Faults{}},
		{"failed sync tried again", simdisk.Faults{}},
		{"ring released before the sync", simdisk.Faults{}},
		{"torn end not cut off", simdisk.Faults{}},
		{"directory not synced after a rename", simdisk.Faults{}},
		{"segment named before it is synced", simdisk.Faults{}},
		{"snapshot named before it is synced", simdisk.Faults{}},
		{"snapshots behind a cut are kept", simdisk.Faults{}},
		{"one segment too many pruned", simdisk.Faults{}},
		{"chain not checked", silent},
		{"damage taken for a torn end", silent},
	} {
		t.Run(strings.ReplaceAll(c.bug, " ", "_"), func(t *testing.T) {
			planted.Plant(c.bug)
			defer planted.Plant("")
			for seed := range uint64(1000) {
				if err := newWorld(seed, c.faults).run(300); err != nil {
					t.Logf("found with seed %d: %v", seed, err)
					return
				}
			}
			t.Error("not found")
		})
	}
}

// plantedFor is the environment variable that names the bug for a child process of
// TestPlantedBugsFailTheirTests.
const plantedFor = "JOURNAL_PLANTED_BUG"

func init() { planted.Plant(os.Getenv(plantedFor)) }

func TestPlantedBugsFailTheirTests(t *testing.T) {
	for _, c := range []struct{ bug, test, says string }{
		{"check reads more than it has zeros", "TestZerosBehindTheRecordsAtDefaultSizes", "slice bounds out of range"},
		{"cut forgotten with an empty segment", "TestACutOutlastsAnEmptySegment", "there is data after"},
	} {
		run := exec.Command(os.Args[0], "-test.run", "^"+c.test+"$")
		run.Env = append(os.Environ(), plantedFor+"="+c.bug)
		if out, err := run.CombinedOutput(); err == nil || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: %v\n%s", c.bug, err, out)
		}
	}
}
