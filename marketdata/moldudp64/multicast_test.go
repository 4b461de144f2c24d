//go:build linux

package moldudp64

import (
	"net"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

// TestMulticastSettings checks that the sockets get the configured interface and TTL, for both IPv4
// and IPv6 groups. It sends nothing.
func TestMulticastSettings(t *testing.T) {
	loopback, err := net.InterfaceByName("lo")
	if err != nil {
		t.Skip(err)
	}
	open := func(group string, config PublisherConfig) *sender {
		t.Helper()
		config.Destinations = []netip.AddrPort{netip.MustParseAddrPort(group)}
		s, err := openSender(&config)
		if err != nil {
			t.Fatalf("%s: %v", group, err)
		}
		t.Cleanup(s.close)
		return s
	}
	option := func(s *sender, level, name int) int {
		t.Helper()
		v, err := unix.GetsockoptInt(s.to[0].fd, level, name)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	four := open("239.255.77.1:9", PublisherConfig{Interface: "lo", TTL: 7})
	if ttl := option(four, unix.IPPROTO_IP, unix.IP_MULTICAST_TTL); ttl != 7 {
		t.Errorf("IPv4: ttl %d", ttl)
	}
	if on, err := unix.GetsockoptInet4Addr(four.to[0].fd, unix.IPPROTO_IP, unix.IP_MULTICAST_IF); err != nil || on != [4]byte{127, 0, 0, 1} {
		t.Errorf("IPv4: interface %v, %v", on, err)
	}
	six := open("[ff02::7701]:9", PublisherConfig{Interface: "lo", TTL: 7})
	if hops := option(six, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS); hops != 7 {
		t.Errorf("IPv6: %d hops", hops)
	}
	if on := option(six, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_IF); on != loopback.Index {
		t.Errorf("IPv6: interface %d, want %d", on, loopback.Index)
	}
	if _, err := openSender(&PublisherConfig{Interface: "nothing", TTL: 1, Destinations: []netip.AddrPort{netip.MustParseAddrPort("[ff02::7701]:9")}}); err == nil {
		t.Error("an interface that is not there was taken")
	}
}
