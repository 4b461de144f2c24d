//go:build long

package endtoend

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"exchange/internal/config"
)

func TestReloadTellsItsResult(t *testing.T) {
	s := newServed(t, func(c *config.Config) { c.Members = c.Members[:1] })
	s.start(1)
	status, err := anyCluster.Ask(s.addresses[s.leader(0)], false)
	if err != nil {
		t.Fatal(err)
	}
	reload := []string{"reload", "-c", s.file[1], "--pid", fmt.Sprint(status.PID)}
	c := s.cfg[1]
	c.LogLevel, c.Limits.InboxCommands = "debug", 2*c.Limits.InboxCommands
	s.write(1, c)
	expectOutput(t, 0, reload, "changed settings: log_level", "only with a restart: limits.inbox_commands")

	gone := c.OUCHAccounts[0].Username
	c.OUCHAccounts = c.OUCHAccounts[1:]
	s.write(1, c)
	refused(t, exitFailed, reload, "account "+gone+" is in the cluster only, and stays valid")
	s.admin("", "apply", s.file[1])
	expectOutput(t, 0, reload, "changed settings: none")

	c.Cluster, c.Dir = "staging", t.TempDir() // Only the running replica knows that this is wrong.
	s.write(1, c)
	refused(t, exitFailed, reload, "put the right file back")
}

// After an upgrade of the package, the old program still runs, and has no socket for reloads.
func TestReloadSignalsAnEarlierRelease(t *testing.T) {
	file, _ := replicaConfig(t, func(*config.Config) {})
	old := idleProcess(t, "exchange", "exchange", "serve")
	expectOutput(t, 0, []string{"reload", "-c", file, "--pid", fmt.Sprint(old.Process.Pid)}, "warning: SIGHUP was sent")
	if err := old.Wait(); fmt.Sprint(err) != "signal: hangup" {
		t.Errorf("the process has ended with %v", err)
	}
}

func TestReloadSignalsNoOtherProcess(t *testing.T) {
	file, _ := replicaConfig(t, func(*config.Config) {})
	for _, other := range []*exec.Cmd{
		idleProcess(t, "web", "web", "serve"),
		idleProcess(t, "exchange", "exchange", "bridge"),
		idleProcess(t, "keeper", "exchange", "serve"),
	} {
		refused(t, exitCannotRun, []string{"reload", "-c", file, "--pid", fmt.Sprint(other.Process.Pid)}, "that process is")
		other.Process.Kill()
		if err := other.Wait(); fmt.Sprint(err) != "signal: killed" {
			t.Errorf("%v has ended with %v", other.Args, err)
		}
	}
}

// idleProcess starts a shell that /proc shows with another title, program name and command.
func idleProcess(t *testing.T, title, name, command string) *exec.Cmd {
	link := filepath.Join(t.TempDir(), title)
	if err := os.Symlink("/bin/sh", link); err != nil {
		t.Fatal(err)
	}
	p := exec.CommandContext(t.Context(), link, "-c", "echo; read line", command)
	p.Args[0] = name
	p.StdinPipe()
	started, _ := p.StdoutPipe()
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	fmt.Fscanln(started)
	return p
}
