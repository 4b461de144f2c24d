package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// restartAfter is how long a replica stays down after a signal has ended it.
const restartAfter = 500 * time.Millisecond

// A host of an installed cluster is a loopback address and a directory, so the drill needs no root.
type host struct {
	id       int
	dir      string // has etc and data, for /etc/exchange and /var/lib/exchange
	nonVoter bool

	pid  atomic.Int64
	kill func() // ends the replica with SIGKILL, and keeps it down until the next boot
}

// hostAddress returns the IP address of the host with a member id.
func hostAddress(id int) string { return fmt.Sprint("127.0.0.", 10+id) }

func (h *host) configFile() string {
	return filepath.Join(h.dir, "etc", fmt.Sprintf("replica-%d.toml", h.id))
}

var portInFile = regexp.MustCompile(`:9\d{3}"`)

// install copies the folder that `config init` has written for the host. In the configuration, it
// changes only the directories, and moves the ports from manualBase to another base.
func (h *host) install(folder string, basePort int) error {
	etc, data := filepath.Join(h.dir, "etc"), filepath.Join(h.dir, "data")
	if err := os.MkdirAll(data, 0o700); err != nil {
		return err
	}
	if said, err := exec.Command("cp", "-Rp", folder, etc).CombinedOutput(); err != nil {
		return fmt.Errorf("cp: %w: %s", err, said)
	}
	written, err := os.ReadFile(h.configFile())
	if err != nil {
		return err
	}
	text := strings.NewReplacer("/etc/exchange", etc, "/var/lib/exchange", data).Replace(string(written))
	text = portInFile.ReplaceAllStringFunc(text, func(found string) string {
		port, _ := strconv.Atoi(strings.Trim(found, `:"`))
		return fmt.Sprintf(`:%d"`, port-manualBase+basePort)
	})
	return os.WriteFile(h.configFile(), []byte(text), 0o600)
}

// boot runs the replica, and starts it again after a signal or an orderly end, as systemd does. A
// replica that fails by itself stays down, so that the drill fails too.
func (h *host) boot(exchange string) error {
	log, err := os.OpenFile(h.dir+".log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	on, switchOff := context.WithCancel(context.Background())
	ended := make(chan struct{})
	h.kill = func() {
		switchOff()
		<-ended
	}
	go func() {
		defer close(ended)
		defer log.Close()
		for on.Err() == nil {
			if err := h.serve(on, exchange, log); err != nil {
				fmt.Fprintf(os.Stderr, "drill: replica %d: %v\n", h.id, err)
				return
			}
			select {
			case <-on.Done():
			case <-time.After(restartAfter):
			}
		}
	}()
	return nil
}

// serve runs one process of the replica, and kills it when the context ends. An end by a signal is
// no error.
func (h *host) serve(on context.Context, exchange string, log *os.File) error {
	c := exec.CommandContext(on, exchange, "serve", "-c", h.configFile())
	c.Stdout, c.Stderr = log, log
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := c.Start(); err != nil {
		return err
	}
	h.pid.Store(int64(c.Process.Pid))
	if err := c.Wait(); c.ProcessState.ExitCode() > 0 {
		return err
	}
	return nil
}
