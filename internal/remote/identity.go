package remote

import (
	"fmt"
	"strings"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// Another cluster may answer at a member's address. A command acts only on the cluster that it was
// given, and on none if it cannot tell which one that is.

// identity describes the cluster that a Client asks. What is not known is empty.
type identity struct {
	name, id string
	// voters are those of the newest list of members.
	voters consensus.Seats
	// rivals are the members that answer for a takeover which has no say.
	rivals consensus.Seats
	// history is the latest one that the directories of the configuration know.
	history int64
	// sender is the member whose configuration the command uses.
	sender int
	// plainPorts is the result of the function plainPorts for that configuration.
	plainPorts map[string]string
}

// Mean sets the cluster that is asked from now on. It is called before anything is asked.
func (c *Client) Mean(name, id string) { c.meant = identity{name: name, id: id} }

// MeanLoaded is Mean for a configuration that Load has returned.
func (c *Client) MeanLoaded(cfg *config.Config) {
	c.Mean(cfg.Cluster, cfg.ClusterID())
	c.meant.voters, c.meant.rivals, c.meant.sender = cfg.Seats(), cfg.Rivals(), cfg.ID
	c.meant.plainPorts = plainPorts(cfg)
	c.changeOptions(func(o *replicaapi.Options) { o.Token = cfg.Token() })
	if on, err := cfg.Host(); err == nil {
		c.meant.history = replica.StoredHistory(&on)
	}
}

// checkMeant refuses the status of a replica of another cluster. A replica refuses such a
// request by itself, unless the id is not known here.
func (c *Client) checkMeant(address string, s *replicaapi.Status) error {
	if c.meant.name != "" && s.Cluster != c.meant.name {
		return fmt.Errorf("%s belongs to the cluster %q, not to %q", address, s.Cluster, c.meant.name)
	}
	if id := s.ClusterID; id != "" && c.meant.id != "" && id != c.meant.id {
		return fmt.Errorf("%s belongs to the cluster with the id %s, not to %s", address, id, c.meant.id)
	}
	if c.meant.rivals.Has(s.ID) {
		return fmt.Errorf("%s belongs to a site failover that this cluster does not accept; "+
			"keep clients away from it", address)
	}
	if s.Durability != "none" && s.ContinuedAt < c.meant.history {
		return fmt.Errorf("%s still has a history that the cluster gave up at %s; stop that replica, or let it reach "+
			"the others", address, Moment(time.Unix(0, c.meant.history)))
	}
	return nil
}

// foreign names the addresses at which another cluster answers, for the end of an error.
func (s *Survey) foreign() string {
	var all []string
	for _, r := range s.Replicas {
		if r.Foreign {
			all = append(all, fmt.Sprintf(". Replica %d: %s", r.ID, r.Error))
		}
	}
	return strings.Join(all, "")
}

// otherCluster is the error for an address at which another cluster answers.
type otherCluster struct{ error }
