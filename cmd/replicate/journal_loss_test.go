//go:build long

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/replicate/cluster"
	"exchange/internal/testnet"
)

// All journals are emptied while a client writes. The replicas save their servers' data again, so
// every acknowledged write survives a power cut.
func TestRedisSurvivesTheLossOfAllJournals(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	c, _ := start(t, cluster.Options{Application: "redis", Durability: "disk"})
	db, written := retrying(t, c.Members[0].Clients, 3), 0
	write := func() {
		must(t, db.Set(t.Context(), fmt.Sprint("key", written), 1, 0).Err())
		written++
	}
	write()
	segments, _ := filepath.Glob(filepath.Join(c.Dir(), "journal-*", "*.segment"))
	for _, name := range segments {
		must(t, os.Truncate(name, 0))
	}
	testnet.Until(t, func() bool {
		write()
		for _, r := range c.Ask(false).Replicas {
			if r.Replica == nil || r.Replica.JournalRepaired == "" || r.Replica.JournalDamage != "" {
				return false
			}
		}
		return true
	}, "the replicas do not repair their journals")
	write()
	out, _ := run(t, os.Environ(), "redis", "status", "-c", filepath.Join(c.Dir(), "replica-1.toml"))
	if strings.Count(out, "and is repaired") != len(c.Members) {
		t.Errorf("the status does not name each repair:\n%s", out)
	}
	cutPower(t, c)
	for _, m := range c.Members {
		must(t, c.Restart(m.ID))
	}
	ready(t, c)
	if keys, err := db.DBSize(t.Context()).Result(); err != nil || keys != int64(written) {
		t.Errorf("%d of %d keys are left, error %v", keys, written, err)
	}
}
