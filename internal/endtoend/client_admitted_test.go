//go:build long

package endtoend

import (
	"path/filepath"
	"strings"
	"testing"
)

// Neither cluster.json nor a configuration lists the sessions and accounts that an operator adds.
func TestClientLogsOnToWhatAnOperatorHasAdded(t *testing.T) {
	dir := startDemo(t)
	must := func(stdin, args string, more ...string) string {
		t.Helper()
		out, errs, status := run(t, stdin, append(strings.Fields(args), more...)...)
		if status != 0 {
			t.Fatalf("%s: status %d:\n%s%s", args, status, out, errs)
		}
		return out
	}
	const password = "Kq7Zp2Xw9d"
	for _, what := range []string{"session add ACME1 --may-reset", "account add ACME2"} {
		must(password+"\n", "admin "+what+" --participant OUTSIDE1 --ask-password", "--dir", dir)
	}
	generated := decoded[struct{ Password string }](t,
		must("", "admin session add NEW1 --may-reset --participant OUTSIDE1 --json", "--dir", dir)).Password

	config := filepath.Join(dir, "replica-1.toml")
	for _, c := range []struct{ login, flag, path string }{
		{"--sender ACME1 --password " + password, "--dir", dir},
		{"--sender ACME1 --password " + password, "-c", config},
		{"--ouch demo --username ACME2 --password " + password, "--dir", dir},
		{"--ouch demo --username ACME2 --password " + password, "-c", config},
		{"--sender NEW1 --password " + generated, "-c", config},
	} {
		if out := must("buy XYZ1 1@1.00\n", "client "+c.login, c.flag, c.path); !strings.Contains(out, "accepted") {
			t.Errorf("%s %s: the order is not accepted:\n%s", c.login, c.flag, out)
		}
	}
}
