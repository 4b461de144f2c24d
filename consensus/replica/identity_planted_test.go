//go:build planted

package replica

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestPlantedBugsOfIdentityAreFound(t *testing.T) {
	for _, c := range []struct{ bug, test, says string }{
		{"founds without listening", "TestAFounderWithANewDisk", "has founded the cluster"},
		{"requests carry no id", "TestAnotherClusterAtAMembersAddress", "does not refuse"},
		{"a list of another cluster is taken", "TestNoListOfAnotherClusterIsTaken", "has taken the list"},
		{"only listed hosts are answered", "TestProofOfAMember", "admitted false"},
	} {
		run := exec.Command(os.Args[0], "-test.run", "^"+c.test+"$")
		run.Env = append(os.Environ(), plantedFor+"="+c.bug)
		if out, err := run.CombinedOutput(); err == nil || !strings.Contains(string(out), c.says) {
			t.Errorf("%s: %v\n%s", c.bug, err, out)
		}
	}
}
