package names

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// checkTimeout bounds a lookup of Unresolved or of a Host.
const checkTimeout = 5 * time.Second

// LookupFunc returns the addresses of a name.
type LookupFunc func(ctx context.Context, name string) ([]netip.Addr, error)

// SystemLookup asks the name servers, and knows no earlier answer.
func SystemLookup(ctx context.Context, name string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, "ip", name)
}

// Hosts lists the hosts of addresses, each once.
func Hosts(addresses ...string) (hosts []string) {
	for _, address := range addresses {
		if host, _, _ := net.SplitHostPort(address); host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// Unresolved returns the hosts that have no address now.
func Unresolved(hosts []string, lookup LookupFunc) []string {
	var all sync.WaitGroup
	missing := make([]string, len(hosts))
	for i, host := range hosts {
		all.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
			defer cancel()
			if _, err := lookup(ctx, host); err != nil {
				missing[i] = host
			}
		})
	}
	all.Wait()
	return slices.DeleteFunc(missing, func(host string) bool { return host == "" })
}
