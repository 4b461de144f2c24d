package admission

import (
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/rate"
	"exchange/internal/ringlink"
)

// Limits holds the connection limits of a port. A limit of 0 means no limit.
type Limits struct {
	// All limits the port's open connections, and Connections limits those of one address.
	// PerSecond limits the new connections of one address per second, and is also the allowed
	// burst.
	All, Connections, PerSecond int
	// Operators is true if operators use the port. Its connections may then use the reserved
	// operatorDescriptors.
	Operators bool
	// These fields name the configuration keys of the three limits, for error messages.
	AllSetting, ConnectionsSetting, PerSecondSetting string
}

// Door is a connection limiter. It counts a port's connections by client address, and enforces the
// port's Limits.
type Door struct {
	limits  Limits
	refused atomic.Uint64

	mu   sync.Mutex
	open int
	// The field addresses has at most maxAddresses entries. When it is full, addresses without
	// connections are deleted.
	addresses map[netip.Addr]*addressUsage
}

// addressUsage holds the number of open connections and the connection rate of one address.
type addressUsage struct {
	open     int
	arrivals rate.Limiter
}

// Full is the error for a connection that is refused because too many connections are open. Own is
// true if the per-address limit was reached, so that only closing a connection of the same address
// makes room.
type Full struct {
	Reason string
	Own    bool
}

func (f Full) Error() string { return f.Reason }

// maxAddresses is the maximum number of client addresses that a Door tracks.
const maxAddresses = 1 << 14

// New returns a Door that enforces the given limits.
func New(limits Limits) *Door {
	return &Door{limits: limits, addresses: map[netip.Addr]*addressUsage{}}
}

// Enter counts a new connection from the address, or returns an error that names the limit that was
// reached. If Enter succeeds, the caller must call Leave when the connection ends.
func (d *Door) Enter(address net.Addr, now time.Time) error {
	why := d.enter(AddressOf(address), now)
	if takesDescriptor(address) && why == nil {
		why = descriptors.take(d.limits.Operators)
		if why != nil {
			d.leave(AddressOf(address))
		}
	}
	if why != nil {
		d.refused.Add(1)
	}
	return why
}

func (d *Door) enter(at netip.Addr, now time.Time) error {
	most, perSecond := d.limits.Connections, d.limits.PerSecond
	d.mu.Lock()
	defer d.mu.Unlock()
	if all := d.limits.All; all > 0 && d.open >= all {
		return Full{Reason: fmt.Sprintf("%s: there are %d, the maximum; try again in a moment", d.limits.AllSetting, all)}
	}
	g := d.addresses[at]
	if g == nil {
		if len(d.addresses) >= maxAddresses && !d.forget(now) {
			return fmt.Errorf("clients come from %d addresses, the maximum that is tracked; try again in a second",
				maxAddresses)
		}
		g = new(addressUsage)
		d.addresses[at] = g
	}
	arrivals := g.arrivals // The limiter is copied, so that a refused connection does not count.
	if !arrivals.Take(now.UnixNano(), 1, perSecond, perSecond) {
		return fmt.Errorf("%s: your address opens more than %d connections in a second; try again in a second",
			d.limits.PerSecondSetting, perSecond)
	}
	if most > 0 && g.open >= most {
		return Full{fmt.Sprintf("%s: your address has %d, the maximum; close some first", d.limits.ConnectionsSetting,
			most), true}
	}
	g.arrivals = arrivals
	g.open++
	d.open++
	return nil
}

// Leave records the end of a connection that Enter has admitted.
func (d *Door) Leave(address net.Addr) {
	if takesDescriptor(address) {
		descriptors.give()
	}
	d.leave(AddressOf(address))
}

func (d *Door) leave(at netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if g := d.addresses[at]; g != nil && g.open > 0 {
		g.open--
		d.open--
	}
}

// Connections returns the number of open connections.
func (d *Door) Connections() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.open
}

// Refused returns how many calls of Enter have failed.
func (d *Door) Refused() uint64 { return d.refused.Load() }

// forget deletes the addresses that have no connections and whose rate limit has fully recovered.
// It reports whether there is room for a new address. The caller must hold d.mu.
func (d *Door) forget(now time.Time) bool {
	for at, g := range d.addresses {
		if g.open == 0 && g.arrivals.Rested(now.UnixNano()) {
			delete(d.addresses, at)
		}
	}
	return len(d.addresses) < maxAddresses
}

// AddressOf returns the IP address in a, and converts an IPv4-mapped address to IPv4. For a
// shared-memory client it returns the loopback address with the Unix user as the zone, such as
// ::1%uid1000. For any other kind of address it returns the zero value.
func AddressOf(a net.Addr) netip.Addr {
	switch a := a.(type) {
	case *net.TCPAddr:
		at, _ := netip.AddrFromSlice(a.IP)
		return at.Unmap()
	case ringlink.User:
		return netip.IPv6Loopback().WithZone(a.String())
	}
	return netip.Addr{}
}
