package server

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"exchange/internal/config"
	"exchange/internal/names"
)

const (
	// ownNamesTimeout is how long a replica that starts waits for its own names, and ownNamesRetry
	// the pause between two lookups.
	ownNamesTimeout = 20 * time.Second
	ownNamesRetry   = 200 * time.Millisecond
)

// AwaitOwnNames waits until the names at which this replica listens resolve: a name service may
// learn of a host only after the host has started. waits is called once if they do not at first.
// If the name servers fail, the addresses of the replica's last start count.
func AwaitOwnNames(c *config.Config, waits func(missing []string)) error {
	file := names.File(c.Dir, c.ID)
	names.Recall(file)
	_, noFile := os.Stat(file)
	var addresses []string
	for _, a := range c.Addresses() {
		addresses = append(addresses, a.Address)
	}
	lookup := func(ctx context.Context, name string) ([]netip.Addr, error) {
		return ownLookup(ctx, name, noFile == nil)
	}
	return awaitNames(names.Hosts(addresses...), lookup, ownNamesTimeout, waits)
}

// ownLookup returns the addresses of a replica's own name, if it can listen at one of them. The
// last address of a container that has moved is useless, and the name servers may still give it to
// a replica that has run before.
func ownLookup(ctx context.Context, name string, ranBefore bool) ([]netip.Addr, error) {
	found, err := names.Lookup(ctx, name)
	if _, isAddress := netip.ParseAddr(name); err != nil || isAddress == nil {
		return found, err
	}
	if l, err := names.Listen(net.JoinHostPort(name, "0")); err == nil {
		return found, l.Close()
	}
	if now, err := names.SystemLookup(ctx, name); ranBefore || err != nil || !slices.Contains(found, now[0].Unmap()) {
		return nil, fmt.Errorf("the last address of %s is not one of this host", name)
	}
	return found, nil // the name leads to another host, which the port reports
}

func awaitNames(hosts []string, lookup names.LookupFunc, timeout time.Duration, waits func([]string)) error {
	missing := names.Unresolved(hosts, lookup)
	if len(missing) > 0 {
		waits(missing)
	}
	for end := time.Now().Add(timeout); len(missing) > 0; missing = names.Unresolved(missing, lookup) {
		if time.Now().After(end) {
			return fmt.Errorf("this replica cannot listen at %s: the name does not resolve to an address of this host; "+
				"correct it in [[members]] or in the name service", missing[0])
		}
		time.Sleep(ownNamesRetry)
	}
	return nil
}
