package gateway

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"exchange/internal/ringlink"
)

// Clients on this host may connect through shared memory (package ringlink). They pass the same
// door as those of a port, and count there by their user instead of their address.

var errNotServing = errors.New("it takes no orders at present; try again, or at another replica")

// listenForRings opens the protocol's socket in the directory of gateway.rings, if that is set.
func (g *gateway) listenForRings(protocol string) (err error) {
	cfg := &g.e.cfg
	if cfg.Gateway.Rings == "" {
		return nil
	}
	g.rings, err = ringlink.Listen(ringlink.Path(cfg.Gateway.Rings, cfg.ID, protocol), cfg.ID)
	if err != nil {
		return fmt.Errorf("gateway.rings: %w", err)
	}
	return nil
}

// refuseRing tells a client why it gets no memory, and closes its socket; false: the socket is not
// that of a ring.
func refuseRing(socket net.Conn, why error) bool {
	ring, is := socket.(*ringlink.Socket)
	if is {
		ring.Refuse(why.Error())
	}
	return is
}

func (c *client) hasRing() bool {
	_, is := c.Socket().(*ringlink.Socket)
	return is
}

// comesFrom tells whether the client is in one of a session's networks. A client with a ring is in
// those that have a loopback address.
func (c *client) comesFrom(networks []netip.Prefix) bool {
	if c.hasRing() {
		return within(netip.AddrFrom4([4]byte{127, 0, 0, 1}), networks) || within(netip.IPv6Loopback(), networks)
	}
	return within(c.from, networks)
}

// logRingFault writes a line about a failed handshake or a broken ring. The client itself only
// sees the end of its connection.
func (c *client) logRingFault(fault error) {
	if fault != nil && c.hasRing() && !c.Abandoned() {
		c.g.e.logRefusal(c.from, fault.Error()).Msg(c.g.name + " ring closed")
	}
}
