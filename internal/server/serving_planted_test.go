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
	if bug := os.Getenv("PLANTED_IN_GATEWAYS"); bug != "" {
		planted.Plant(bug)
	}
}

func TestPlantedBugsOfGatewaysAreFound(t *testing.T) {
	for bug, test := range map[string]string{
		"a deposed leader drops its inbox":          "TestADeposedLeaderKeepsWhatItsStreamHadNoRoomFor",
		"a record that waits for old ids is passed": "TestAnOldIDIsRefusedAtAFollower",
		"old ids are not looked for again":          "TestAnOldIDIsRefusedAtAFollower",
		"records are taken while the day changes":   "TestOrdersThatMeetTheNewDayAreLookedUpInIt",
		"the answer to a Logon elsewhere is taken":  "TestOneOfTwoLogonsAtOnceIsAccepted",
		"a Logon elsewhere ends a living session":   "TestALivingFIXConnectionKeepsItsSession",
		"a connection adopts a login elsewhere":     "TestTheLaterOUCHLoginWins",
		"sessions of other replicas are absent":     "TestCancelOnDisconnectWhenTheClientsReplicaFails",
		"a logon at another replica is an absence":  "TestALogonThatIsCheckedAtAFollowerIsNoAbsence",
		"a new leader restarts the graces":          "TestCancelOnDisconnectWhenTheClientsReplicaFails",
		"connections outlive their stream":          "TestAReplicaThatNeedsAStateClosesItsConnections",
		"a login is refused by a replica that lags": "TestAReplicaThatLagsAcceptsARightOUCHLogin",
	} {
		run := exec.Command(os.Args[0], "-test.run=^"+test+"$")
		run.Env = append(os.Environ(), "PLANTED_IN_GATEWAYS="+bug)
		if out, _ := run.CombinedOutput(); !strings.Contains(string(out), "--- FAIL: "+test) {
			t.Errorf("%s does not find that %s:\n%s", test, bug, out)
		}
	}
}
