//go:build long && planted

package endtoend

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"exchange/internal/cli"
)

// Real replicas have a bug, and the drill that is there for it has to say that it is one of safety,
// and with which order.
func TestPlantedBugsAreFoundByDrills(t *testing.T) {
	needShm(t)
	withBugs := filepath.Join(t.TempDir(), "exchange")
	if out, err := exec.Command("go", "build", "-tags", "planted", "-o", withBugs, "exchange/cmd/exchange").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, c := range []struct{ bug, drill, says string }{
		{"one acknowledgement in a thousand is lost", "leader-kill --runs 10 --ouch 0", `order TRADER\d+-\d+ has no answer`},
		{"published before it is durable", "power-cut --runs 12 --patience 10s", `order \S+ was acknowledged`},
		{"a number is used again after a change of leader", "leader-kill --runs 2", `number \d+ is used again: .*11=TRADER\d+-\d+`},
		{"a client_oid is ignored", "leader-kill --runs 3", `order REST\d-\S+ is \S+, and its repetition got`},
	} {
		t.Run(strings.ReplaceAll(c.bug, " ", "_"), func(t *testing.T) {
			run := exec.Command(withBugs, append([]string{"drill"}, strings.Fields(c.drill+" --json")...)...)
			run.Env = append(os.Environ(), "EXCHANGE_PLANTED_BUG="+c.bug)
			out, _ := run.CombinedOutput()
			if status := run.ProcessState.ExitCode(); status != cli.ExitUnsafe || !regexp.MustCompile(c.says).Match(out) {
				t.Errorf("status %d:\n%s", status, out)
			}
		})
	}
}
