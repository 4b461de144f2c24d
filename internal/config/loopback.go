package config

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"exchange/internal/names"
)

// Debian and many cloud images put the line "127.0.1.1 NAME" into /etc/hosts. A replica whose
// addresses have that name then listens where no other host reaches it. The replica does not choose
// another address by itself, because that could open its ports to a network that was not meant.

// loopbackTimeout bounds all lookups of one call of LoopbackName.
const loopbackTimeout = 2 * time.Second

// LoopbackName says which of this replica's host names is a loopback address on this host, and what
// to change. Both texts are empty if there is no such name, or if all other members are on this
// host too. The result cutOff is true if another member is known to be on another host.
func (c *Config) LoopbackName(lookup names.LookupFunc) (found, advice string, cutOff bool) {
	ctx, cancel := context.WithTimeout(context.Background(), loopbackTimeout)
	defer cancel()
	own, _ := c.Member(c.ID)
	for _, name := range names.Hosts(own.All()...) {
		if _, err := netip.ParseAddr(name); err == nil || name == "localhost" {
			continue // The operator has asked for exactly this address.
		}
		at, err := names.ListensAt(ctx, lookup, name)
		if err != nil || !at.IsLoopback() {
			continue
		}
		local, remote := c.othersHosts(ctx, lookup)
		if local > 0 && remote == 0 {
			return "", "", false
		}
		return fmt.Sprintf("this host's name %s is the loopback address %s here, so no other host reaches this replica", name, at),
			fmt.Sprintf("in /etc/hosts, give %s the address at which the other hosts reach it; then restart the replica", name),
			remote > 0
	}
	return "", "", false
}

// othersHosts counts the other members that have only loopback addresses, and those that have
// another address. A member whose names do not resolve is in neither count.
func (c *Config) othersHosts(ctx context.Context, lookup names.LookupFunc) (local, remote int) {
	for _, m := range c.Current() {
		if m.ID == c.ID {
			continue
		}
		var addresses []netip.Addr
		resolved := true
		for _, host := range names.Hosts(m.All()...) {
			at, err := names.ListensAt(ctx, lookup, host)
			resolved = resolved && err == nil
			addresses = append(addresses, at)
		}
		if slices.ContainsFunc(addresses, func(at netip.Addr) bool { return at.IsGlobalUnicast() }) {
			remote++
		} else if resolved {
			local++
		}
	}
	return local, remote
}
