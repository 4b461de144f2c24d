package cluster

import (
	"fmt"
	"net"

	"exchange/internal/config"
	"exchange/internal/localcluster"
)

// ports leaves room for the ports of all replicas above a base.
var ports = localcluster.Ports{From: 9100, To: 30000, Highest: 65400}

// choosePorts gives every member its addresses, where config.MemberAt puts them.
func (c *Cluster) choosePorts() (err error) {
	if o := &c.options; o.Gateways < 0 || o.members() > MostMembers {
		return fmt.Errorf("--gateways %d: with %d replicas there is room for 0 to %d", o.Gateways, o.Replicas, MostMembers-o.Replicas)
	}
	if c.options.Hosts != nil {
		c.chooseHosts()
		return nil
	}
	c.reserved, err = ports.Reserve(c.options.BasePort, func(base int) (addresses []string) {
		if c.options.Installed {
			return c.moveInstalled(base)
		}
		c.places = nil
		for id := 1; id <= c.options.members()+c.options.Spare; id++ {
			m := c.memberAt(c.hostOf(id), base, id)
			m.Mold = config.MemberAt(sharedHost, base, id).Mold
			_, port, _ := net.SplitHostPort(m.Mold)
			for more := range c.options.LineReceivers {
				m.Mold += fmt.Sprintf(",127.0.0.%d:%s", 2+more, port)
			}
			if c.options.Demo || c.options.TLS {
				m.Admin = net.JoinHostPort(c.hostOf(id), fmt.Sprint(base+adminDecade+id))
				addresses = append(addresses, m.Admin)
			}
			addresses = append(addresses, c.openToNetwork(&m, base)...)
			c.places = append(c.places, m)
			addresses = append(addresses, m.FIX, m.OUCH, m.ITCH, m.Glimpse, m.HTTP, m.Replication)
		}
		return addresses
	})
	if err == nil {
		c.base.Members = c.places[:c.options.members()]
		c.base.Web.Origins = append(c.base.Web.Origins, "http://"+c.reserved.Addr().String())
	}
	return err
}

// adminDecade has the ports admin, behind the decades of config.MemberAt.
const adminDecade = 80

// MostMembers is how many members have room in the decades of ports of config.MemberAt.
const MostMembers = 9

func (c *Cluster) memberAt(host string, base, id int) config.Member {
	if id > c.options.Replicas {
		return config.MemberAt(host, base, id).WithoutVote()
	}
	return config.MemberAt(host, base, id)
}

// hostsBase is the first port of replicas that have addresses of their own.
const hostsBase = 9100

// chooseHosts gives every member its own address, on a network that nobody else is on.
func (c *Cluster) chooseHosts() {
	c.base.Members = nil
	for id := 1; id <= c.options.members(); id++ {
		m := c.memberAt(c.options.Hosts[id-1], hostsBase, id)
		m.Mold = config.MemberAt(c.options.FeedHost, hostsBase, id).Mold
		if c.options.Sites != nil {
			m.Site = c.options.Sites[id-1]
		}
		c.base.Members = append(c.base.Members, m)
	}
	c.places = c.base.Members
	c.base.Gateway.AllowPlain, c.base.Feed.AllowPlain, c.base.Web.AllowPlain, c.base.Replication.AllowPlain = true, true, true, true
}

// Reserved is the listener at the base. Who started the cluster may serve pages there, and these
// may read the replicas' market data.
func (c *Cluster) Reserved() net.Listener { return c.reserved }
