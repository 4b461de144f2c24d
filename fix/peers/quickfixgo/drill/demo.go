package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// demo is a cluster that `exchange demo` runs. It has no TLS. Unless the drill plays nights, it
// uses shared memory and the durability memory.
type demo struct {
	options
	dir string
	cmd *exec.Cmd
}

// home returns the demo's own directory.
func (c *demo) home() string { return filepath.Join(c.dir, "cluster") }

func (c *demo) start() error {
	c.cmd = exec.Command(c.exchange, "demo", "--quiet", "--dir", c.home(), "--base-port", fmt.Sprint(c.basePort),
		"--traders", fmt.Sprint(c.traders), "--restart-after", "500ms", "--gateways", fmt.Sprint(c.gateways))
	if c.nights > 0 {
		c.cmd.Args = append(c.cmd.Args, "--provider", "tcp", "--durability", "disk")
	}
	c.cmd.Stderr = os.Stderr
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	return c.cmd.Start()
}

// stop keeps the logs, because the demo removes its files when it ends.
func (c *demo) stop() {
	if c.cmd.Process == nil {
		return
	}
	logs, _ := filepath.Glob(filepath.Join(c.home(), "*.log"))
	for _, l := range logs {
		_ = os.Link(l, filepath.Join(c.dir, filepath.Base(l)))
	}
	_ = c.cmd.Process.Signal(syscall.SIGINT)
	_ = c.cmd.Wait()
}

func (c *demo) describe() (*description, error) {
	text, err := os.ReadFile(filepath.Join(c.home(), "cluster.json"))
	if err != nil {
		return nil, err
	}
	d := new(description)
	if err := json.Unmarshal(text, d); err != nil {
		return nil, err
	}
	// The demo's own traders use the other sessions.
	d.Sessions = slices.DeleteFunc(d.Sessions, func(l login) bool { return !strings.HasPrefix(l.Sender, "CLIENT") })
	return d, nil
}

func (c *demo) command(args ...string) ([]byte, error) {
	return output(c.exchange, append(args, "--dir", c.home())...)
}
