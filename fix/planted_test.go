//go:build planted

package fix

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"exchange/internal/planted"
)

const plantedFor = "FIX_PLANTED_BUG"

func init() {
	planted.Plant(os.Getenv(plantedFor))
}

func TestPlantedBugsFailTheirTests(t *testing.T) {
	for bug, test := range map[string]string{
		"old numbers are let in":                       "TestOldNumbersAreRefusedAndMoveNothing",
		"requests from before a reset are carried out": "TestAGapInTheFirstLogonIsFilled",
		"reports made while away are forgotten":        "TestReportsMadeWhileAwayComeOnce",
		"a reset inside a session drops details":       "TestAReportKeepsItsFieldsOverAResetInsideTheSession",
	} {
		run := exec.Command(os.Args[0], "-test.run", "^"+test+"$")
		run.Env = append(os.Environ(), plantedFor+"="+bug)
		if out, err := run.CombinedOutput(); err == nil || !strings.Contains(string(out), "--- FAIL: "+test) {
			t.Errorf("%s: %v\n%s", bug, err, out)
		}
	}
}
