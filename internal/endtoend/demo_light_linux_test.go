//go:build long

package endtoend

import (
	"fmt"
	"os"
	"regexp"
	"testing"
)

// A container has 64 MiB in /dev/shm by default, and the journals of five replicas must fit.
func TestADemoFitsAContainersSharedMemory(t *testing.T) {
	_, f, _ := startMarket(t, "--replicas", "1", "--traders", "0")
	pid := f.Replicas[0].PID
	mappings, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		t.Fatal(err)
	}
	ring, err := os.Stat(string(regexp.MustCompile(`/dev/shm/\S+`).Find(mappings)))
	if err != nil {
		t.Fatal("the replica has no file in /dev/shm:", err)
	}
	if ring.Size() > 64<<20/5 {
		t.Errorf("the journal takes %d bytes in /dev/shm", ring.Size())
	}
}
