package replica

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// Drills compare a time of one process with a time of another, which has started later.
func TestAllProcessesHaveOneClock(t *testing.T) {
	const variable = "REPLICA_TEST_PRINTS_NOW"
	if os.Getenv(variable) != "" {
		fmt.Println(Now())
		return
	}
	child := exec.Command(os.Args[0], "-test.run=^TestAllProcessesHaveOneClock$")
	child.Env = append(os.Environ(), variable+"=1")
	before := Now()
	out, err := child.Output()
	if err != nil {
		t.Fatal(err)
	}
	var theirs int64
	if _, err := fmt.Sscan(string(out), &theirs); err != nil || theirs < before {
		t.Errorf("a process that started after %d has the time %q", before, out)
	}
}
