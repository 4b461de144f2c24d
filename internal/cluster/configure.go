package cluster

import (
	"fmt"
	"os"

	"exchange/internal/config"
)

// Configure writes a replica's file anew, for its next start: the configuration that the cluster
// began with, and a change. The change must not write to the configuration's slices, which all
// replicas share.
func (c *Cluster) Configure(id int, change func(*config.Config)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	own := c.replicaConfig(id)
	change(&own)
	text, err := own.Encode()
	if err == nil {
		err = os.WriteFile(c.Config(id), text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("configure replica %d: %w", id, err)
	}
	c.claim.Files[fileName(id, "toml")] = sumOf(text) // otherwise the file stays, as somebody else's
	return c.claim.write(c.lock)
}
