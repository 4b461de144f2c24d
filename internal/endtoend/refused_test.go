//go:build long

package endtoend

import (
	"slices"
	"strings"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/testnet"
)

// The operator finds in the leader's log who could not log on, from where, and why.
func TestRefusedLogonsAreLogged(t *testing.T) {
	dir := startDemo(t)
	logged := func(says ...string) {
		t.Helper()
		hasAll := func(line string) bool {
			return !slices.ContainsFunc(says, func(s string) bool { return !strings.Contains(line, s) })
		}
		testnet.Until(t, func() bool { return slices.ContainsFunc(strings.Split(logsIn(dir), "\n"), hasAll) },
			"no line of the logs has %q", says)
	}
	f, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	refused(t, exitFailed, []string{"client", "--fix", f.Addresses(cluster.Replica.FIXAddress)[0], "--sender", "NOBODY", "--patience", "3s"}, "no logon as NOBODY")
	logged("FIX logon refused", `"sender":"NOBODY"`, `"target":"EXCHANGE"`, `"address":"127.0.0.1`, `"reason":"`)
	refused(t, exitFailed, []string{"client", "--dir", dir, "--sender", "CLIENT1", "--username", "CLIENT1", "--password", "wrong", "--patience", "3s"}, "no logon as CLIENT1")
	logged("FIX logon refused", `"sender":"CLIENT1"`, `"reason":"`)
}
