package names

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// In a container network a name resolves only while its container runs, and may have another
// address afterwards. So checking a configuration looks up no name, and names are looked up again
// every second. Confirmed returns their last addresses while the name servers fail.

const (
	// HostLifetime is how long the answer to a lookup is used.
	HostLifetime = time.Second
	// refreshTimeout is how long a lookup delays others, who then use the previous answer. It is
	// below the time for which replicas wait for each other's answers.
	refreshTimeout = 200 * time.Millisecond
)

// Host is the host of an address in the configuration: an IP address, or a name with the
// addresses that it has now. Any goroutine may use it.
type Host struct {
	Name   string
	lookup LookupFunc // nil: Name is an IP address

	mu       sync.Mutex
	found    []netip.Addr  // sorted, so IPv4 first; replaced, never changed
	expires  time.Time     // of found
	pending  chan struct{} // closed when the lookup in progress ends; nil: there is none
	deadline time.Time     // until when that lookup is waited for
}

// NewHost returns the host of a name or an IP address. It looks up nothing yet.
func NewHost(name string, lookup LookupFunc) *Host {
	if at, err := netip.ParseAddr(name); err == nil {
		return &Host{Name: name, found: []netip.Addr{at.Unmap()}}
	}
	return &Host{Name: name, lookup: lookup}
}

// Addresses returns the last answer, without waiting. Empty: the name does not resolve.
func (h *Host) Addresses() []netip.Addr {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.found
}

// Refresh looks up the names whose answers have expired, and waits refreshTimeout at most.
func Refresh(all []*Host) {
	var waits []func()
	for _, h := range all {
		waits = append(waits, h.refresh())
	}
	for _, wait := range waits {
		wait()
	}
}

// refresh begins a lookup if one is due.
func (h *Host) refresh() (wait func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if now := time.Now(); h.lookup != nil && h.pending == nil && now.After(h.expires) {
		h.pending, h.deadline = make(chan struct{}), now.Add(refreshTimeout)
		go h.resolve()
	}
	pending, deadline := h.pending, h.deadline
	if pending == nil {
		return func() {}
	}
	return func() {
		select {
		case <-pending:
		case <-time.After(time.Until(deadline)):
		}
	}
}

// resolve makes one lookup. A name server that fails changes nothing: its outage must not part the
// replicas.
func (h *Host) resolve() {
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()
	answer, err := h.lookup(ctx, h.Name)
	var found []netip.Addr
	for _, at := range answer {
		found = append(found, at.Unmap())
	}
	slices.SortFunc(found, netip.Addr.Compare)
	h.mu.Lock()
	defer h.mu.Unlock()
	if dns := new(net.DNSError); err == nil || errors.As(err, &dns) && dns.IsNotFound {
		h.found = found
	}
	close(h.pending)
	h.pending, h.expires = nil, time.Now().Add(HostLifetime)
}
