package verbs

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
)

// candidate is a port of an RDMA device that Config.Device and Config.Port allow.
type candidate struct {
	device     string
	port       int
	active     bool
	infiniband bool
	gids       []gidEntry // the entries of its GID table that are in use
}

// gidEntry is an entry of a port's GID table. On RoCE the kernel makes entries for each IP address
// of the port's network interfaces, those of VLANs and bonds included.
type gidEntry struct {
	index  int
	gid    gid
	roceV2 bool
	netdev int // the index of the network interface, or 0 if there is none
}

// ownAddress is the IP address on which this process listens.
type ownAddress struct {
	ip netip.Addr
	// netdev is the index of the network interface for a link-local address, and otherwise 0. Such
	// an address alone does not identify the interface, because all VLANs of one card share it.
	netdev int
	// hardware is the link-layer address of the interface that has ip, if there is one.
	hardware net.HardwareAddr
}

// choice is the port and the GID that the transport uses. The field reason explains the choice in
// the log.
type choice struct {
	candidate
	gidIndex int
	reason   string
	// address is the GID that the configuration or the process's own address demands. It is nil if
	// any GID of the port will do.
	address *gidEntry
}

// linkError says that a port has no link or lacks its address, which may change at any time.
// It matches syscall.ENETDOWN.
type linkError string

func (e linkError) Error() string { return string(e) }
func (e linkError) Unwrap() error { return syscall.ENETDOWN }

func (c *candidate) name() string { return fmt.Sprintf("%s port %d", c.device, c.port) }

func (c *candidate) downError() error { return linkError(c.name() + " is down: check the link") }

// choosePort picks the port that has the process's own address:
//
//  1. It takes an active port that has the address.
//  2. It fails if only ports that are down have the address. Another card is probably on another
//     network, where every request would time out.
//  3. It takes the first active port if no port has the address. RDMA traffic does not use the
//     address, so the address may well belong to a management network.
//
// If gidIndex is not 0, it overrides the automatic choice of the GID.
func choosePort(all []candidate, own ownAddress, gidIndex int) (choice, error) {
	owners := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !c.has(own) })
	reason := fmt.Sprintf("it has the address %s", own.ip)
	if len(owners) == 0 {
		owners = all
		reason = fmt.Sprintf("it is the first active port, and no port has the address %s", own.ip)
	}
	at := slices.IndexFunc(owners, func(c candidate) bool { return c.active })
	if at < 0 {
		return choice{}, owners[0].downError()
	}
	chosen := choice{candidate: owners[at], gidIndex: gidIndex, reason: reason}
	if gidIndex == 0 {
		chosen.gidIndex = chosen.bestGID(own)
	}
	at = slices.IndexFunc(chosen.gids, func(e gidEntry) bool { return e.index == chosen.gidIndex })
	if at < 0 && gidIndex != 0 {
		const format = "%s: the GID index %d names an empty entry" // its address may still come
		return choice{}, linkError(fmt.Sprintf(format, chosen.name(), gidIndex))
	}
	if at >= 0 && (gidIndex != 0 || chosen.has(own)) {
		chosen.address = &chosen.gids[at]
	}
	return chosen, nil
}

// suits reports whether packets should be sent from this entry of the port's GID table. On RoCE the
// index does not count, because an address that is removed and added again may get another index.
func (c *choice) suits(e gidEntry) bool {
	ip := netip.AddrFrom16(e.gid)
	switch {
	case c.infiniband:
		return e.index == c.gidIndex
	case c.address == nil:
		return e.roceV2 && ip.Is4In6()
	case ip.IsLinkLocalUnicast() && e.netdev != c.address.netdev:
		return false
	}
	return e.gid == c.address.gid && e.roceV2 == c.address.roceV2
}

// findGID returns the entry of the port's present GID table that packets are sent from.
func (c *choice) findGID(table []gidEntry) (gidEntry, error) {
	if at := slices.IndexFunc(table, c.suits); at >= 0 {
		return table[at], nil
	}
	if c.address != nil {
		const format = "%s has lost the address %s: check the network interface"
		return gidEntry{}, linkError(fmt.Sprintf(format, c.name(), gidText(c.address.gid)))
	}
	if len(table) == 0 {
		return gidEntry{}, linkError(c.name() + " has no address: check the network interface")
	}
	at := slices.IndexFunc(table, func(e gidEntry) bool { return e.roceV2 })
	return table[max(at, 0)], nil
}

// gidText formats a GID as an IP address. On RoCE, a GID is an IP address.
func gidText(g gid) string { return netip.AddrFrom16(g).Unmap().String() }

// has reports whether this process's IP address belongs to the RDMA port c. A loopback address
// belongs to no port. So processes on one host at 127.0.0.1 and 127.0.0.2 all fall back to the same
// port.
func (c *candidate) has(own ownAddress) bool {
	if !own.ip.IsValid() || own.ip.IsLoopback() || own.ip.IsUnspecified() {
		return false
	}
	if c.infiniband {
		return slices.ContainsFunc(c.gids, own.isOverIPoIB)
	}
	return slices.ContainsFunc(c.gids, own.is)
}

// is reports whether the entry of a RoCE GID table stands for this address.
func (own ownAddress) is(e gidEntry) bool {
	return e.gid == own.ip.As16() && (own.netdev == 0 || own.netdev == e.netdev)
}

// isOverIPoIB reports whether the address is on an IPoIB interface of the entry's port. InfiniBand
// has no IP addresses in its GIDs, but the link-layer address of such an interface and the GID both
// end with the port's GUID.
func (own ownAddress) isOverIPoIB(e gidEntry) bool {
	const ipoibLength, guidLength = 20, 8
	return len(own.hardware) == ipoibLength && bytes.HasSuffix(own.hardware, e.gid[len(e.gid)-guidLength:])
}

// bestGID returns the index of the best GID. It prefers the RoCEv2 entry for the address, then a
// RoCEv2 entry with an IPv4 address, then any RoCEv2 entry. If there is none, as on InfiniBand, it
// returns 0.
func (c *candidate) bestGID(own ownAddress) int {
	owned := c.has(own)
	for _, suits := range []func(gidEntry) bool{
		func(e gidEntry) bool { return owned && own.is(e) },
		func(e gidEntry) bool { return netip.AddrFrom16(e.gid).Is4In6() },
		func(gidEntry) bool { return true },
	} {
		for _, e := range c.gids {
			if e.roceV2 && suits(e) {
				return e.index
			}
		}
	}
	return 0
}

// findOwnAddress looks up the network interface of a listener's address. It skips an interface that
// cannot be read. choosePort may then fall back to the first active port.
func findOwnAddress(listening netip.AddrPort) ownAddress {
	own := ownAddress{ip: listening.Addr().Unmap()}
	interfaces, _ := net.Interfaces()
	for _, netdev := range interfaces {
		if zone := own.ip.Zone(); zone == netdev.Name || zone == fmt.Sprint(netdev.Index) {
			own.netdev, own.hardware = netdev.Index, netdev.HardwareAddr
			return own
		}
		addresses, _ := netdev.Addrs()
		for _, a := range addresses {
			if network, ok := a.(*net.IPNet); ok && network.IP.Equal(own.ip.AsSlice()) {
				own.hardware = netdev.HardwareAddr
			}
		}
	}
	return own
}
