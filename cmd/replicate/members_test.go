package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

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
	host := exec.Command(program, "kv", "serve", "--id", "4", "--join", c.Members[1].State, "--dir", t.TempDir())
	var log strings.Builder
	host.Stderr = &log
	if err := host.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = host.Process.Signal(syscall.SIGINT)
		if _ = host.Wait(); t.Failed() {
			t.Log(&log)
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
