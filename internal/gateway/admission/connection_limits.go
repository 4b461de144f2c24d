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

// Limits of a port; 0: any number.
type Limits struct {
	// All are the connections at a time, Connections those of one address, and PerSecond the new
	// ones of one address in a second, in bursts of as many.
	All, Connections, PerSecond int
	// Operators come through this port too: some file descriptors are kept for it.
	Operators bool
	// Names of the settings that these come from.
	AllSetting, ConnectionsSetting, PerSecondSetting string
}

// Door counts what the addresses have open at a port.
type Door struct {
	limits  Limits
	refused atomic.Uint64

	mu   sync.Mutex
	open int
	// at most maxGuests; those without a connection are dropped when there are more
	guest map[netip.Addr]*guest
}

// guest is one address.
type guest struct {
	open     int
	arrivals rate.Limiter
}

// Full is a refusal that is over as soon as a connection ends: any, or one of the same address.
type Full struct {
	Reason string
	Own    bool
}

func (f Full) Error() string { return f.Reason }

// maxGuests bounds the addresses remembered.
const maxGuests = 1 << 14

// New makes a door that nobody has come through.
func New(limits Limits) *Door {
	return &Door{limits: limits, guest: map[netip.Addr]*guest{}}
}

// Enter counts a new connection of an address, or says which limit is reached. Leave is to be
// called when the connection has ended, unless it was refused.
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
	g := d.guest[at]
	if g == nil {
		if len(d.guest) >= maxGuests && !d.forget(now) {
			return fmt.Errorf("clients come from %d addresses, the maximum that is tracked; try again in a second",
				maxGuests)
		}
		g = new(guest)
		d.guest[at] = g
	}
	arrivals := g.arrivals // a connection that is refused does not count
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

// Leave counts a connection out.
func (d *Door) Leave(address net.Addr) {
	if takesDescriptor(address) {
		descriptors.give()
	}
	d.leave(AddressOf(address))
}

func (d *Door) leave(at netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if g := d.guest[at]; g != nil && g.open > 0 {
		g.open--
		d.open--
	}
}

// Connections is how many there are now.
func (d *Door) Connections() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.open
}

// Refused is how many connections were refused here.
func (d *Door) Refused() uint64 { return d.refused.Load() }

// forget drops addresses that have nothing open and would be let in; it tells whether there is room
// now. Under mu.
func (d *Door) forget(now time.Time) bool {
	for at, g := range d.guest {
		if g.open == 0 && g.arrivals.Rested(now.UnixNano()) {
			delete(d.guest, at)
		}
	}
	return len(d.guest) < maxGuests
}

// AddressOf is the connection's address without its port; IPv4 in IPv6 is IPv4. A client with a
// ring has the loopback address with its user as the zone, such as ::1%uid1000.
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
