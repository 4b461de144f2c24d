package cluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/disk"
)

// Command prepares a run of the replicas' program with other arguments, as an operator types them.
func (c *Cluster) Command(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, c.options.Binary, args...)
}

// AskDisk has a replica's disk do something: see package drill/disk. It is for clusters with
// DrillDisks.
func (c *Cluster) AskDisk(id int, request string) error {
	return os.WriteFile(c.file(id, "disk"), []byte(request), 0o600)
}

// clockName is the file that says how far the replicas' clocks are ahead.
const clockName = "drill.clock"

// SetClocks sets the clocks of all replicas at once, also of those that start later. It is for
// clusters with ClocksAhead.
func (c *Cluster) SetClocks(ahead time.Duration) error {
	return disk.Replace(filepath.Join(c.dir, clockName), []byte("clock "+ahead.String()))
}

// LastWords is what a replica said when it ended.
func (c *Cluster) LastWords(id int) string { return lastWords(c.file(id, "log")) }

// Said counts how often a text is in the replicas' logs.
func (c *Cluster) Said(text string) (n int) {
	for _, m := range c.places {
		log, _ := os.ReadFile(c.file(m.ID, "log"))
		n += bytes.Count(log, []byte(text))
	}
	return n
}

// Log is a replica's log.
func (c *Cluster) Log(id int) string { return c.file(id, "log") }

// Config is a replica's configuration file.
func (c *Cluster) Config(id int) string { return c.file(id, "toml") }

// Journal is the directory of a replica's journal.
func (c *Cluster) Journal(id int) string { return c.file(id, journalKind) }

// SpareJournal is a path where a drill may keep a replica's journal, or a copy. The cluster removes
// it with the journal.
func (c *Cluster) SpareJournal(id int) string { return c.file(id, spareKind) }

// Restart starts a replica that was killed and held.
func (c *Cluster) Restart(id int) error {
	if err := c.Supervisor.Restart(id); err != nil {
		return err
	}
	return c.describe()
}

// StartTwice starts a replica that runs already. It is an error unless the second process ends with
// status 2.
func (c *Cluster) StartTwice(ctx context.Context, id int) error {
	p, err := c.serve(id, os.DevNull).Start(id)
	if err != nil {
		return err
	}
	select {
	case <-p.Exited():
	case <-ctx.Done():
	}
	p.Stop(stopPatience)
	if p.State().ExitCode() != 2 {
		return fmt.Errorf("a second process of replica %d did not refuse to run: %v", id, p.State())
	}
	return nil
}

// Monotonic is CLOCK_MONOTONIC, ns: comparable between processes of one host.
func Monotonic() int64 { return replica.Now() }
