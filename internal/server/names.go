package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"exchange/internal/config"
	"exchange/internal/names"
)

// In a container network a name resolves only while its container runs, and may have another
// address afterwards. So checking a configuration looks up no name, and names are looked up again
// every second. Package names keeps their last addresses while the name servers fail.

const (
	// nameLifetime is how long the answer to a lookup is used.
	nameLifetime = time.Second
	// namePatience is how long a lookup delays others, who then use the previous answer. It is
	// below the time for which replicas wait for each other's answers.
	namePatience = 200 * time.Millisecond
	// lookupTimeout bounds a lookup.
	lookupTimeout = 5 * time.Second
	// ownNamePatience is how long a replica that starts waits for its own names.
	ownNamePatience = 20 * time.Second
)

// hostName is the host of an address in the configuration: an IP address, or a name with the
// addresses that it has now. Any goroutine may use it.
type hostName struct {
	name   string
	lookup names.LookupFunc // nil: name is an IP address

	mu       sync.Mutex
	found    []netip.Addr  // sorted, so IPv4 first; replaced, never changed
	expires  time.Time     // of found
	pending  chan struct{} // closed when the lookup in progress ends; nil: there is none
	patience time.Time     // until when that lookup is waited for
}

func newHostName(name string, lookup names.LookupFunc) *hostName {
	if at, err := netip.ParseAddr(name); err == nil {
		return &hostName{name: name, found: []netip.Addr{at.Unmap()}}
	}
	return &hostName{name: name, lookup: lookup}
}

// addresses returns the last answer, without waiting. Empty: the name does not resolve.
func (h *hostName) addresses() []netip.Addr {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.found
}

// refreshNames looks up the names whose answers have expired, and waits namePatience at most.
func refreshNames(all []*hostName) {
	var waits []func()
	for _, h := range all {
		waits = append(waits, h.refresh())
	}
	for _, wait := range waits {
		wait()
	}
}

// refresh begins a lookup if one is due.
func (h *hostName) refresh() (wait func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if now := time.Now(); h.lookup != nil && h.pending == nil && now.After(h.expires) {
		h.pending, h.patience = make(chan struct{}), now.Add(namePatience)
		go h.resolve()
	}
	pending, patience := h.pending, h.patience
	if pending == nil {
		return func() {}
	}
	return func() {
		select {
		case <-pending:
		case <-time.After(time.Until(patience)):
		}
	}
}

// resolve makes one lookup. A name server that fails changes nothing: its outage must not part the
// replicas.
func (h *hostName) resolve() {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	answer, err := h.lookup(ctx, h.name)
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
	h.pending, h.expires = nil, time.Now().Add(nameLifetime)
}

// AwaitOwnNames waits until the names at which this replica listens resolve: a name service may
// learn of a host only after the host has started. waits is called once if they do not at first.
// If the name servers fail, the addresses of the replica's last start count.
func AwaitOwnNames(c *config.Config, waits func(missing []string)) error {
	names.Recall(names.File(c.Dir, c.ID))
	var addresses []string
	for _, a := range c.Addresses() {
		addresses = append(addresses, a.Address)
	}
	return awaitNames(names.Hosts(addresses...), ownLookup, ownNamePatience, waits)
}

// ownLookup returns the addresses of a replica's own name, if it can listen at one of them. The
// last address of a container that has moved is useless.
func ownLookup(ctx context.Context, name string) ([]netip.Addr, error) {
	found, err := names.Lookup(ctx, name)
	if _, isAddress := netip.ParseAddr(name); err != nil || isAddress == nil {
		return found, err
	}
	if l, err := names.Listen(net.JoinHostPort(name, "0")); err == nil {
		return found, l.Close()
	}
	if now, err := names.SystemLookup(ctx, name); err != nil || !slices.Contains(found, now[0].Unmap()) {
		return nil, fmt.Errorf("the last address of %s is not one of this host", name)
	}
	return found, nil // the name leads to another host, which the port reports
}

func awaitNames(hosts []string, lookup names.LookupFunc, patience time.Duration, waits func([]string)) error {
	missing := names.Unresolved(hosts, lookup)
	if len(missing) > 0 {
		waits(missing)
	}
	for end := time.Now().Add(patience); len(missing) > 0; missing = names.Unresolved(missing, lookup) {
		if time.Now().After(end) {
			return fmt.Errorf("this replica cannot listen at %s: the name does not resolve; correct it in [[members]], or add it to the name service", missing[0])
		}
		time.Sleep(namePatience)
	}
	return nil
}
