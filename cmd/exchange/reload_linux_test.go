//go:build long

package main

import (
	"fmt"
	"os/exec"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/config"
)

func TestReloadTellsItsResult(t *testing.T) {
	s := newServed(t, func(c *config.Config) { c.Members = c.Members[:1] })
	s.start(1)
	status, err := cluster.Ask(s.addresses[s.leader(0)], false)
	if err != nil {
		t.Fatal(err)
	}
	reload := []string{"reload", "-c", s.file[1], "--pid", fmt.Sprint(status.PID)}
	c := s.cfg[1]
	c.LogLevel, c.Limits.InboxCommands = "debug", 2*c.Limits.InboxCommands
	s.write(1, c)
	expectOutput(t, 0, reload, "changed settings: log_level", "only with a restart: limits.inbox_commands")

	c.Cluster, c.Dir = "staging", t.TempDir() // Only the running replica knows that this is wrong.
	s.write(1, c)
	refused(t, exitFailed, reload, "put the right file back")
}

// After an upgrade of the package, the old program still runs, and has no socket for reloads.
func TestReloadSignalsAnEarlierRelease(t *testing.T) {
	file, _ := replicaConfig(t, func(*config.Config) {})
	old := exec.CommandContext(t.Context(), "sleep", "300")
	if err := old.Start(); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, 0, []string{"reload", "-c", file, "--pid", fmt.Sprint(old.Process.Pid)}, "warning: SIGHUP was sent")
	if err := old.Wait(); fmt.Sprint(err) != "signal: hangup" {
		t.Errorf("the process has ended with %v", err)
	}
}
