//go:build long

package endtoend

import (
	"strings"
	"syscall"
	"testing"

	"exchange/internal/cluster"
)

// A fill of a cluster's first moments reaches its owner after two resets and a change of leader,
// once.
func TestAFillOutlivesResets(t *testing.T) {
	dir := startDemo(t)
	must := func(input string, args ...string) string {
		t.Helper()
		out, errs, status := run(t, input, append(args, "--dir", dir)...)
		if status != 0 {
			t.Fatalf("%v: status %d: %s%s", args, status, out, errs)
		}
		return out
	}
	must("buy XYZ1 137@10.00 gtc\nquit\n", "client", "--sender", "CLIENT1")
	must("sell XYZ1 137@10.00\nquit\n", "client", "--sender", "CLIENT2")
	for range 2 {
		must("", "admin", "new-day", "--id", freshID(), "--numbers", "reset")
	}
	before, _ := waitFor(t, dir, func(s cluster.Survey) bool { return s.Agree && s.Leader != 0 })
	killed := before.Status(before.Leader).PID
	if err := syscall.Kill(killed, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Status(s.Leader).PID != killed })
	for _, comes := range []bool{true, false} {
		out := must("buy XYZ1 1@9.00\nquit\n", "client", "--sender", "CLIENT1")
		if strings.Contains(out, " 137") != comes {
			t.Errorf("the fill should come: %v\n%s", comes, out)
		}
		must("", "admin", "new-day", "--id", freshID(), "--numbers", "reset")
	}
}
