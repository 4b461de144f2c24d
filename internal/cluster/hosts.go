package cluster

import (
	"os"
	"slices"

	"exchange/internal/config"
	"exchange/internal/membership"
)

// The members of a cluster on this host may change while it runs. The cluster follows the list
// that its replicas show.

// roster is the members as they were seen last. It is replaced, and never changed.
type roster struct {
	version   uint64
	members   []config.Member
	addresses map[int]string
}

func newRoster(version uint64, members []config.Member) *roster {
	r := &roster{version, members, map[int]string{}}
	for _, m := range members {
		r.addresses[m.ID] = m.HTTP
	}
	return r
}

// Members are the members in force.
func (c *Cluster) Members() []config.Member { return c.roster.Load().members }

// HTTP gives their HTTP addresses by id.
func (c *Cluster) HTTP() map[int]string { return c.roster.Load().addresses }

// Admin gives the addresses by id at which Client may administer them. With certificates, the ports
// http serve only monitoring.
func (c *Cluster) Admin() map[int]string {
	addresses := map[int]string{}
	for _, m := range c.Members() {
		addresses[m.ID] = c.base.Inner(m)
	}
	return addresses
}

// adopt takes a newer list from a survey, and tells whether there was one.
func (c *Cluster) adopt(s *Survey) bool {
	for {
		old, list := c.roster.Load(), s.NewestList()
		if list.Version <= old.version {
			return false
		}
		if c.roster.CompareAndSwap(old, newRoster(list.Version, config.MembersOf(list.Members))) {
			_ = c.describe() // the cluster serves without it
			return true
		}
	}
}

// Places returns the addresses that members may have: those of the founders, and Options.Spare
// more. A member need not have the id of its place.
func (c *Cluster) Places() []config.Member { return c.places }

// DescribePlaces is Describe with all Places.
func (c *Cluster) DescribePlaces() File {
	f, all := c.Describe(), c.base
	if c.options.Spare > 0 {
		all.Members = c.places
		f.Replicas = FileOf(&all).Replicas
	}
	return f
}

// FreePlaces returns the Places at which no member is.
func (c *Cluster) FreePlaces() (free []membership.Member) {
	for _, place := range c.places {
		if !slices.ContainsFunc(c.Members(), func(m config.Member) bool { return m.HTTP == place.HTTP }) {
			free = append(free, place.Listed())
		}
	}
	return free
}

// Join starts a replica as a new host does: with an empty directory, its id and a member's address.
// It starts in the same way from then on. The replica's last process must have ended. host is the
// address of its place, which the list of members may not have yet.
func (c *Cluster) Join(id int, host, address string) error {
	if p := c.Process(id); p != nil {
		<-p.Exited()
		p.AwaitPorts()
	}
	if err := os.RemoveAll(c.file(id, hostKind)); err != nil {
		return err
	}
	c.joins.Store(id, address)
	c.lastHosts.Store(id, host)
	return c.Restart(id)
}
