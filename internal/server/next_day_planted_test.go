//go:build planted

package server

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"exchange/internal/planted"
)

func init() {
	if bug := os.Getenv("PLANTED_IN_SCHEDULE"); bug != "" {
		planted.Plant(bug)
	}
}

func TestPlantedBugsOfTheScheduleAreFound(t *testing.T) {
	for bug, test := range map[string]string{
		"gateways open before the day that is due": "TestADueDayBeginsBeforeTheGatewaysOpen",
		"a changed schedule holds for the past":    "TestAChangedScheduleHoldsFromItsNextTime",
		"the leader's file is the schedule":        "TestTheFirstScheduleIsThatOfAMajority",
		"a program is remembered over a restart":   "TestTheVersionWaitsForAReplicaThatIsAway",
	} {
		run := exec.Command(os.Args[0], "-test.run=^"+test+"$")
		run.Env = append(os.Environ(), "PLANTED_IN_SCHEDULE="+bug)
		if out, _ := run.CombinedOutput(); !strings.Contains(string(out), "--- FAIL: "+test) {
			t.Errorf("%s does not find that %s:\n%s", test, bug, out)
		}
	}
}
