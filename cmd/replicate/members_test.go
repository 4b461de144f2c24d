//go:build long

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/localcluster"
	"exchange/internal/replicate/cluster"
)

// A new host takes the place of a founder, and has what was written before.
func TestAMemberIsReplaced(t *testing.T) {
	c, _ := start(t, cluster.Options{Application: "kv", Provider: "tcp"})
	says := func(command, text string) {
		t.Helper()
		args := append(strings.Fields("kv "+command), "-c", filepath.Join(c.Dir(), "replica-1.toml"))
		if out, status := run(t, os.Environ(), args...); status != 0 || !strings.Contains(out, text) {
			t.Fatalf("%s: status %d, and not %q:\n%s", command, status, text, out)
		}
	}
	says("put color blue", "")
	log := filepath.Join(t.TempDir(), "log")
	host, err := localcluster.Command{Program: program, Log: log,
		Args: []string{"kv", "serve", "--id", "4", "--join", c.Members[1].State, "--dir", t.TempDir(), "--leashed"}}.Start(4)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		host.Stop(patience)
		if text, _ := os.ReadFile(log); t.Failed() {
			t.Logf("%s", text)
		}
	}()
	says("admin member add 4 --wait 1m", "done: add member 4")
	for id := 2; id <= 3; id++ {
		says(fmt.Sprint("admin member remove ", id), fmt.Sprint("remove member ", id))
	}
	says("admin member demote 1", "demote member 1")
	says("get color", "blue")
	says("status", "member 4 is not in the file")
}
