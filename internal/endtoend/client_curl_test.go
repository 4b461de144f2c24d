//go:build long

package endtoend

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"exchange/internal/client/rest"
	"exchange/internal/cluster"
)

// The commands that client --curl prints are run by a shell, against a demo.
func TestClientCurl(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		if os.Getenv("CI") != "" && os.Geteuid() == 0 { // root installs it
			t.Fatal(err)
		}
		t.Skip("NOT RUN: there is no curl on PATH")
	}
	t.Setenv("API_SECRET", "")
	t.Setenv("API_PASSPHRASE", "")
	dir := startDemo(t)
	_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.AllServe() })
	printed := func(flags ...string) string {
		t.Helper()
		out, errs, status := run(t, "", append([]string{"client", "--curl"}, flags...)...)
		if status != 0 {
			t.Fatalf("%q: status %d: %s", flags, status, errs)
		}
		return out
	}
	send := func(command string, answer any) {
		t.Helper()
		shell := exec.Command("sh", "-c", command)
		shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), "no_proxy=*")
		if out, err := shell.CombinedOutput(); err != nil || json.Unmarshal(out, answer) != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
	}
	var first, again, odd rest.Order
	sample := printed("--dir", dir)
	send(sample, &first)
	send(sample, &again)
	if first.Status != "open" || again != first {
		t.Errorf("the sample order is %+v, and then %+v", first, again)
	}

	key, file := addKey(t, dir, "OUTSIDE1"), filepath.Join(t.TempDir(), "key.json")
	text, _ := json.Marshal(map[string]string{"key": key.Key, "secret": key.Secret, "passphrase": key.Passphrase})
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	const oid = "it's$HOME`pwd`;!*"
	config := filepath.Join(dir, "replica-2.toml")
	send(printed("-c", config, "--key-file", file, "--data",
		`{"product_id":"XYZ2-USD", "side":"sell",`+"\n"+`"price":"5","size":"1","client_oid":"`+oid+`"}`), &odd)
	if odd.ClientOID != oid {
		t.Errorf("the shell has changed the order: %+v", odd)
	}

	refused(t, exitCannotRun, []string{"client", "--curl", "-c", config}, "no API key")
	refused(t, exitCannotRun, []string{"client", "--curl", "--dir", dir, "--request", "orders"}, "GET, POST, PATCH or DELETE")
	refused(t, exitCannotRun, []string{"client", "--dir", dir, "--data", "{}"}, "need --curl")
	t.Setenv("API_KEY", key.Key)
	t.Setenv("API_SECRET", key.Secret)
	refused(t, exitCannotRun, []string{"client", "--curl", "--dir", dir}, "a passphrase are needed")
	t.Setenv("API_PASSPHRASE", key.Passphrase)
	for _, flags := range [][]string{nil, {"--request", "GET /orders?status=all&limit=5"}} {
		var listed []rest.Order
		send(printed(append(flags, "--http", f.Replicas[2].HTTP)...), &listed)
		if len(listed) != 1 || listed[0] != odd {
			t.Errorf("%q lists %+v", flags, listed)
		}
	}
}
