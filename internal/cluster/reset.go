package cluster

import (
	"fmt"
)

// Reset kills the replicas, removes what they have stored, and starts them with the same files. It
// returns the cluster that takes the place of c: the same directory, ports, passwords and keys, and
// an empty market. The caller adds the keys again. After an error there is no cluster.
func (c *Cluster) Reset() (*Cluster, error) {
	describing.Lock()
	c.replaced.Store(true)
	describing.Unlock()
	next := newCluster(c.options)
	next.dir, next.lock, next.claim, next.base, next.places = c.dir, c.lock, c.claim, c.base, c.places
	next.operator, next.reserved, next.keys, next.keySeed = c.operator, c.reserved, c.keys, c.keySeed
	next.roster.Store(newRoster(0, c.base.Members))
	next.keysPending.Store(true)
	_ = next.describe() // without a leader, so that nobody takes the old market for the new one

	for id := 1; id <= c.options.members(); id++ {
		_, _ = c.Kill(id, true) // it may have ended already
	}
	c.stop.Do(c.Supervisor.Stop)
	stored := claim{Run: c.claim.Run, Replicas: c.claim.Replicas, Files: map[string]string{}}
	for id := 1; id <= stored.Replicas; id++ {
		for _, kind := range kinds {
			if kind != "toml" && kind != "log" {
				stored.Files[fileName(id, kind)] = ""
			}
		}
	}
	if kept := stored.remove(c.dir, true); len(kept) > 0 {
		next.Stop()
		return nil, fmt.Errorf("directory %s: %s could not be removed; remove it, and start the demo again",
			c.dir, sample(kept))
	}
	return next.startReplicas()
}
