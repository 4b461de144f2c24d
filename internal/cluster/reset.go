package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"exchange/internal/cli/outfile"
	"exchange/internal/config"
	"exchange/internal/replicafile"
)

// Reset kills the replicas, removes what they have stored, and starts them again. It returns the
// cluster that takes the place of c: the same directory and ports, and an empty market that waits
// for Open. change may give the configuration other lists, but must not write to those that it has.
// After an error there is no cluster.
func (c *Cluster) Reset(change func(*config.Config)) (*Cluster, error) {
	describing.Lock()
	c.replaced.Store(true)
	describing.Unlock()
	next := newCluster(c.options)
	next.dir, next.lock, next.claim, next.base, next.places = c.dir, c.lock, c.claim, c.base, c.places
	next.operator, next.reserved, next.keySeed, next.builders = c.operator, c.reserved, c.keySeed, c.builders
	change(&next.base)
	next.roster.Store(newRoster(0, c.base.Members))
	err := next.beginOpening()
	_ = next.describe() // without a leader, so that nobody takes the old market for the new one

	for id := 1; id <= c.options.members(); id++ {
		_, _ = c.Kill(id, true) // it may have ended already
	}
	c.stop.Do(c.Supervisor.Stop)
	if err == nil {
		err = next.emptyMarket()
	}
	if err == nil {
		err = next.writeReplicaFiles()
	}
	if err != nil {
		next.Stop()
		return nil, err
	}
	return next.startReplicas()
}

// emptyMarket removes what the replicas have stored. The claim says so first: if the demo ends half
// way, the next one completes the reset, and does not continue with a part of the journals.
func (c *Cluster) emptyMarket() error {
	c.claim.Unfinished, c.claim.ResetAt = true, resetTime(c.claim.ResetAt)
	err := c.claim.write(c.lock)
	if err != nil {
		return fmt.Errorf("directory %s: %w", c.dir, outfile.Reason(err))
	}
	stored := claim{Run: c.claim.Run, Replicas: c.claim.Replicas, Files: map[string]string{}}
	for id := 1; id <= stored.Replicas; id++ {
		for _, kind := range replicafile.Kinds(replicafile.Reset) {
			stored.Files[fileName(id, kind)] = ""
		}
	}
	if kept := stored.remove(c.dir, true); len(kept) > 0 {
		return fmt.Errorf("directory %s: %s could not be removed; remove it, and start the demo again",
			c.dir, sample(kept))
	}
	return nil
}

// resetTime returns the time of a reset, in µs since the Unix epoch. It is at least a second after
// the last one, whatever the clock says, so that each reset has its own session.
func resetTime(last int64) int64 {
	return max(time.Now().UnixMicro(), last+time.Second.Microseconds())
}

// sessionAfterReset returns the feed's first session in the market that a reset has begun. Readers
// resume by session and sequence number, so no earlier market may have had the name, on any of its
// days. Six letters write the reset's second, and four digits count the days.
func sessionAfterReset(resetAt int64) string {
	name, seconds := []byte("AAAAAA0001"), resetAt/time.Second.Microseconds()
	for i := 5; i >= 0; i-- {
		name[i] += byte(seconds % 26)
		seconds /= 26
	}
	return string(name)
}

// CheckReset returns why a reset would fail. A reset writes the replicas' files anew, and must not
// replace one that a user has edited.
func (c *Cluster) CheckReset() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.base.Members {
		name := fileName(m.ID, "toml")
		_, err := os.Lstat(filepath.Join(c.dir, name))
		if err == nil && !c.claim.owns(c.dir, name) {
			return fmt.Errorf("directory %s: %s was edited, and a reset would replace it; nothing was changed; "+
				"move the file away", c.dir, name)
		}
	}
	return nil
}
