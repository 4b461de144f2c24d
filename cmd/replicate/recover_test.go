//go:build long

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/replicate/cluster"
	"exchange/internal/testnet"
)

// cutPower kills all replicas, and removes their journals' shared memory, as a reboot does.
func cutPower(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	for _, m := range c.Members {
		must(t, syscall.Kill(c.PID(m.ID), syscall.SIGSTOP))
	}
	for _, m := range c.Members {
		c.Kill(m.ID)
		var journal syscall.Stat_t
		must(t, syscall.Stat(filepath.Join(c.Dir(), fmt.Sprint("journal-", m.ID)), &journal))
		must(t, os.RemoveAll(fmt.Sprintf("/dev/shm/exchange-journal-%x-%x", journal.Dev, journal.Ino)))
	}
}

// restartAndWait starts all replicas, and waits until each gives this reason for not serving.
func restartAndWait(t *testing.T, c *cluster.Cluster, reason string) {
	t.Helper()
	for _, m := range c.Members {
		must(t, c.Restart(m.ID))
	}
	testnet.Until(t, func() bool {
		for _, r := range c.Ask(false).Replicas {
			if r.Replica == nil || !strings.Contains(r.Replica.Reason, reason) {
				return false
			}
		}
		return true
	}, "the replicas do not say: %s", reason)
}

// kvSays runs a command of kv with the file of replica 1.
func kvSays(t *testing.T, c *cluster.Cluster, want int, command, says string) {
	t.Helper()
	args := append(strings.Fields("kv "+command), "-c", filepath.Join(c.Dir(), "replica-1.toml"))
	if out, status := run(t, os.Environ(), args...); status != want || !strings.Contains(out, says) {
		t.Fatalf("%s: exit status %d, and it should say %q:\n%s", command, status, says, out)
	}
}

func TestRecoverAfterAPowerCutWithMemory(t *testing.T) {
	c, _ := start(t, cluster.Options{Application: "kv", Durability: "memory"})
	kvSays(t, c, 0, "put color blue", "")
	kvSays(t, c, 1, "recover --yes", "nothing to recover")
	testnet.Until(t, func() bool {
		s := c.Ask(false)
		for _, r := range s.Replicas {
			if r.Replica == nil || s.Leader == 0 || r.Replica.Stored < s.Replicas[s.Leader-1].Replica.Applied {
				return false
			}
		}
		return true
	}, "the write does not reach all disks")
	cutPower(t, c)
	restartAndWait(t, c, "may lack its last entries")
	kvSays(t, c, 1, "status", "replicate kv recover")
	kvSays(t, c, 0, "recover", "nothing was changed")
	kvSays(t, c, 0, "recover --yes", "the cluster continues")
	kvSays(t, c, 0, "get color", "blue")
}

func TestReplicasWithoutTheirDisksWaitForFound(t *testing.T) {
	c, _ := start(t, cluster.Options{Application: "kv", Durability: "disk"})
	kvSays(t, c, 0, "put color blue", "")
	kvSays(t, c, 0, "found", "nothing was changed")
	cutPower(t, c)
	for _, name := range []string{"state", "journal-1", "journal-2", "journal-3"} {
		must(t, os.RemoveAll(filepath.Join(c.Dir(), name)))
	}
	restartAndWait(t, c, "does not bootstrap a cluster by itself")
	kvSays(t, c, 1, "status", "replicate kv found")
	kvSays(t, c, 0, "found", "the cluster is bootstrapped")
	kvSays(t, c, 1, "get color", "there is no value")
}
