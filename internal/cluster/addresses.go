package cluster

import (
	"fmt"
	"net"

	"exchange/internal/names"
)

// With Options.OwnAddresses each member has a loopback address of its own, and acts as on a host of
// its own (package names). That needs no root. On systems that have only 127.0.0.1, all share it.

const sharedHost = "127.0.0.1"

func ownAddress(id int) string { return fmt.Sprintf("127.0.77.%d", id) }

// hostOf returns the address of the place with an id.
func (c *Cluster) hostOf(id int) string {
	if !c.options.OwnAddresses {
		return sharedHost
	}
	host := ownAddress(id)
	l, err := net.Listen("tcp", host+":0")
	if err != nil {
		return sharedHost
	}
	l.Close()
	return host
}

// environment returns the further variables of a member's process. A member that has left the list
// stays on its last host, and so does an installed member, whose port http is on 127.0.0.1.
func (c *Cluster) environment(id int) []string {
	if !c.options.OwnAddresses || c.options.Hosts != nil {
		return nil
	}
	if host, _, err := net.SplitHostPort(c.HTTP()[id]); err == nil && !c.options.Installed {
		c.lastHosts.Store(id, host)
	}
	if host, known := c.lastHosts.Load(id); known && host != sharedHost {
		return []string{fmt.Sprint(names.HostVariable, "=", host)}
	}
	return nil
}
