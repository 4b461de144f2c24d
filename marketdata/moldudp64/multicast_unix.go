//go:build unix

package moldudp64

import (
	"fmt"
	"net"

	"golang.org/x/sys/unix"
)

// setMulticast sets the TTL and the outgoing interface for a socket's multicast packets. It also
// enables loopback, so that processes on this host receive the packets too. The argument six is
// true for an IPv6 socket.
func setMulticast(fd int, six bool, interfaceName string, ttl int) error {
	level, hops, loop := unix.IPPROTO_IP, unix.IP_MULTICAST_TTL, unix.IP_MULTICAST_LOOP
	if six {
		level, hops, loop = unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, unix.IPV6_MULTICAST_LOOP
	}
	if err := unix.SetsockoptInt(fd, level, hops, ttl); err != nil {
		return fmt.Errorf("multicast_ttl %d: %w", ttl, err)
	}
	if err := unix.SetsockoptInt(fd, level, loop, 1); err != nil || interfaceName == "" {
		return err
	}
	i, err := net.InterfaceByName(interfaceName)
	if err != nil {
		return fmt.Errorf("interface %s: %w", interfaceName, err)
	}
	if six {
		return unix.SetsockoptInt(fd, level, unix.IPV6_MULTICAST_IF, i.Index)
	}
	address, err := interfaceAddress(i)
	if err != nil {
		return err
	}
	return unix.SetsockoptInet4Addr(fd, level, unix.IP_MULTICAST_IF, address)
}

// interfaceAddress returns the first IPv4 address of a network interface.
func interfaceAddress(i *net.Interface) (address [4]byte, err error) {
	all, err := i.Addrs()
	if err != nil {
		return address, fmt.Errorf("interface %s: %w", i.Name, err)
	}
	for _, a := range all {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil {
			return [4]byte(n.IP.To4()), nil
		}
	}
	return address, fmt.Errorf("interface %s has no IPv4 address, which multicast needs here", i.Name)
}
