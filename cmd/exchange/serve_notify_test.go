package main

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// systemd learns when a replica runs, and before that of what keeps it from starting.
func TestServeNotifiesSystemd(t *testing.T) {
	name := filepath.Join(t.TempDir(), "notify")
	systemd, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram", Name: name})
	if err != nil {
		t.Fatal(err)
	}
	defer systemd.Close()
	file, _ := replicaConfig(t, func(*config.Config) {})
	replica := exec.Command(program, "serve", "-c", file)
	replica.Env = append(os.Environ(), "NOTIFY_SOCKET="+name)
	var said lockedBuffer
	replica.Stderr = &said
	if err := replica.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		ended <- replica.Wait()
		systemd.SetReadDeadline(time.Now()) // it will say nothing more
	}()
	text := make([]byte, 100)
	n, err := systemd.Read(text)
	if err != nil || string(text[:n]) != "READY=1" {
		t.Errorf("%q, %v; the log:\n%s", text[:n], err, said.String())
	}
	_ = replica.Process.Signal(os.Interrupt)
	if err := <-ended; err != nil {
		t.Errorf("it ends with %v:\n%s", err, said.String())
	}
}

func TestVersionNamesTheCommit(t *testing.T) {
	want, errs, status := run(t, "", "version", "--json")
	if status != 0 {
		t.Fatal(errs)
	}
	_, revision, _ := strings.Cut(want, `"revision": "`)
	out, _, _ := run(t, "", "--version")
	if len(revision) < 12 || revision[0] == '"' { // the tests do not run in a checkout
		if out != "exchange "+replicaapi.Version+" (commit unknown)\n" {
			t.Errorf("%q", out)
		}
		return
	}
	if !strings.HasPrefix(out, "exchange "+replicaapi.Version+" (commit "+revision[:12]) {
		t.Errorf("%q, with revision %q", out, revision[:12])
	}
}
