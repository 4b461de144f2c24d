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
	// ownNamesTimeout is how long a starting replica waits for its own host names to resolve.
	// ownNamesRetry is the pause between two lookups.
	ownNamesTimeout = 20 * time.Second
	ownNamesRetry   = 200 * time.Millisecond
)

// AwaitOwnNames waits until the host names in this replica's listen addresses resolve, and returns
// an error after ownNamesTimeout. A name service may learn about a host only after the host has
// started. If some names do not resolve at first, the callback waits is called once with those
// names. If the name servers fail, the addresses from the replica's last start are used.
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

// ownLookup resolves one of the replica's own host names. It returns an error, so that the caller
// keeps waiting, if the result may be a stale address at which this host cannot listen. That
// happens when a container has moved: the name servers may still return its previous address.
// ranBefore says whether the replica has run before, and so may have a previous address.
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
	return found, nil // the name really belongs to another host; opening the port will report that
}

func awaitNames(hosts []string, lookup names.LookupFunc, timeout time.Duration, waits func([]string)) error {
	missing := names.Unresolved(hosts, lookup)
	if len(missing) > 0 {
		waits(missing)
	}
	for end := time.Now().Add(timeout); len(missing) > 0; missing = names.Unresolved(missing, lookup) {
		if time.Now().After(end) {
			return errUnresolved(missing[0], lookup)
		}
		time.Sleep(ownNamesRetry)
	}
	return nil
}

// errUnresolved returns the error for one of this replica's names that has not resolved in time. It
// looks the name up once more, to include the name service's own reason.
func errUnresolved(name string, lookup names.LookupFunc) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	reason := ""
	if _, err := lookup(ctx, name); err != nil {
		reason = fmt.Sprintf(" (%v)", err)
	}
	return fmt.Errorf("this replica cannot listen at %s: the name does not resolve to an address of this host%s; "+
		"correct it in [[members]] or in the name service", name, reason)
}
