package verbs

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
)

func entry(index int, address string, roceV2 bool, netdev int) gidEntry {
	return gidEntry{index: index, gid: netip.MustParseAddr(address).As16(), roceV2: roceV2, netdev: netdev}
}

func TestFindOwnAddress(t *testing.T) {
	interfaces, err := net.Interfaces()
	if err != nil || len(interfaces) == 0 {
		t.Fatalf("no network interface: %v", err)
	}
	netdev := interfaces[len(interfaces)-1]
	linkLocal := netip.MustParseAddr("fe80::1").WithZone(netdev.Name)
	if own := findOwnAddress(netip.AddrPortFrom(linkLocal, 1)); own.netdev != netdev.Index {
		t.Errorf("%s is on interface %d, want %d", linkLocal, own.netdev, netdev.Index)
	}
	if own := findOwnAddress(netip.MustParseAddrPort("[::ffff:127.0.0.1]:1")); !own.ip.Is4() || own.netdev != 0 {
		t.Errorf("a mapped IPv4 address gives %+v", own)
	}
}

func TestChoosePort(t *testing.T) {
	all := []candidate{
		{device: "dark", port: 1, gids: []gidEntry{entry(0, "10.3.0.1", true, 1), entry(1, "10.4.0.1", true, 9)}},
		{device: "first", port: 1, active: true, gids: []gidEntry{
			entry(0, "fe80::1", true, 2), entry(2, "10.9.0.1", false, 2), entry(3, "10.9.0.1", true, 2),
		}},
		{device: "second", port: 2, active: true, gids: []gidEntry{
			entry(1, "fe80::2", true, 3), entry(2, "10.0.0.1", false, 3), entry(3, "10.0.0.1", true, 3),
			entry(5, "fd00::1", true, 3), entry(7, "fe80::2", true, 4), entry(9, "10.1.0.1", true, 4),
			entry(10, "10.4.0.1", true, 9), entry(11, "127.0.0.1", true, 5),
		}},
		{device: "ib", port: 1, active: true, infiniband: true, gids: []gidEntry{
			entry(0, "fe80::2:c903:0:1", false, 0),
		}},
	}
	ipoib, err := net.ParseMAC("80:00:02:08:fe:80:00:00:00:00:00:00:00:02:c9:03:00:00:00:01")
	if err != nil {
		t.Fatal(err)
	}
	const owner, fallback = ": it has the address", "first 1 GID 3: it is the first active port"
	for _, c := range []struct {
		name, ip string
		own      ownAddress
		gidIndex int
		want     string
	}{
		{name: "IPv4", ip: "10.0.0.1", want: "second 2 GID 3" + owner},
		{name: "IPv6", ip: "fd00::1", want: "second 2 GID 5" + owner},
		{name: "VLAN", ip: "10.1.0.1", want: "second 2 GID 9" + owner},
		{name: "link-local", ip: "fe80::2%vlan", own: ownAddress{netdev: 4}, want: "second 2 GID 7" + owner},
		{name: "bond with one port down", ip: "10.4.0.1", want: "second 2 GID 10" + owner},
		{name: "IPoIB", ip: "10.5.0.1", own: ownAddress{hardware: ipoib}, want: "ib 1 GID 0" + owner},
		{name: "given index", ip: "10.0.0.1", gidIndex: 2, want: "second 2 GID 2" + owner},
		{name: "port is down", ip: "10.3.0.1", want: "dark port 1 is down"},
		{name: "management network", ip: "192.168.0.1", want: fallback},
		{name: "loopback", ip: "127.0.0.1", want: fallback},
		{name: "wildcard", ip: "::", want: fallback},
	} {
		c.own.ip = netip.MustParseAddr(c.ip)
		chosen, err := choosePort(all, c.own, c.gidIndex)
		got := fmt.Sprintf("%s %d GID %d: %s", chosen.device, chosen.port, chosen.gidIndex, chosen.reason)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// TestGIDIsFoundAgain changes a port's GID table after the choice.
func TestGIDIsFoundAgain(t *testing.T) {
	linkLocal, other := entry(0, "fe80::1", true, 2), entry(1, "10.9.0.1", true, 2)
	own, onVLAN := entry(2, "10.0.0.1", true, 2), entry(3, "fe80::1", true, 4)
	moved, movedV1 := entry(5, "10.0.0.1", true, 2), entry(4, "10.0.0.1", false, 2)
	newcomer := entry(2, "10.8.0.1", true, 2)
	port := candidate{device: "card", port: 1, active: true}
	port.gids = []gidEntry{linkLocal, other, own, onVLAN}
	for _, c := range []struct {
		name, ip string
		netdev   int
		table    []gidEntry
		want     string
	}{
		{"moved", "10.0.0.1", 0, []gidEntry{other, movedV1, moved}, "5"},
		{"replaced", "10.0.0.1", 0, []gidEntry{other, newcomer}, "has lost the address 10.0.0.1"},
		{"VLAN is gone", "fe80::1%vlan", 4, []gidEntry{linkLocal}, "has lost the address fe80::1"},
		{"any GID, with IPv4", "127.0.0.1", 0, []gidEntry{linkLocal, newcomer}, "2"},
		{"any GID, without IPv4", "127.0.0.1", 0, []gidEntry{linkLocal}, "0"},
		{"no GID", "127.0.0.1", 0, nil, "has no address"},
	} {
		listening := ownAddress{ip: netip.MustParseAddr(c.ip), netdev: c.netdev}
		chosen, err := choosePort([]candidate{port}, listening, 0)
		if err != nil {
			t.Fatal(err)
		}
		found, err := chosen.findGID(c.table)
		got := fmt.Sprint(found.index)
		if err != nil {
			got = strings.TrimPrefix(err.Error(), "card port 1 ")
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
