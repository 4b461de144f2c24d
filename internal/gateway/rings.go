package gateway

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"exchange/internal/ringlink"
)

// Clients on the replica's host may connect through shared memory (package ringlink). They have the
// same connection limits as TCP clients, but are counted by Unix user instead of by address.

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

// refuseRing sends the reason for a refusal to a shared-memory client, and closes its socket. For
// any other kind of socket, it does nothing and returns false.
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

// comesFrom reports whether the client's address is in one of the networks. A shared-memory client
// counts as coming from the loopback address.
func (c *client) comesFrom(networks []netip.Prefix) bool {
	if c.hasRing() {
		return within(netip.AddrFrom4([4]byte{127, 0, 0, 1}), networks) || within(netip.IPv6Loopback(), networks)
	}
	return within(c.from, networks)
}

// logRingFault logs a shared-memory client's failed handshake or corrupt ring. The client itself
// may see only that its connection has ended.
func (c *client) logRingFault(fault error) {
	if fault != nil && c.hasRing() && !c.Abandoned() {
		c.g.e.logRefusal(c.from, fault.Error()).Msg(c.g.name + " ring closed")
	}
}
