package names

import (
	"net"
	"net/netip"
	"os"
	"sync"
)

// Drills run all members on one machine, without root. A member there would trust every other one,
// because all connections come from 127.0.0.1. So a drill gives each member a loopback address of
// its own in HostVariable. The member then connects from that address, and treats the other
// members' addresses as those of other hosts.

// HostVariable is the environment variable with the address of a member in a drill.
const HostVariable = "EXCHANGE_DRILL_HOST"

// ownHost is not valid outside of drills.
var ownHost = sync.OnceValue(func() netip.Addr {
	at, _ := netip.ParseAddr(os.Getenv(HostVariable))
	return at
})

// Local tells whether a connection from the address comes from this host by its loopback device.
func Local(from netip.Addr) bool {
	if own := ownHost(); own.IsValid() {
		return from == own || from == netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return from.IsLoopback()
}

func fromOwnHost(d *net.Dialer) *net.Dialer {
	if !ownHost().IsValid() {
		return d
	}
	bound := *d
	bound.LocalAddr = &net.TCPAddr{IP: ownHost().AsSlice()}
	return &bound
}
