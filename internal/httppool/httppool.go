// Package httppool keeps the HTTP connections over which a replica or a command asks the members of
// its cluster.
//
// Requests have short timeouts, which detect a frozen member. A TLS handshake on a busy host can
// take longer than such a timeout. So a handshake continues after its request has ended, and its
// connection serves the next request.
//
//	client := http.Client{Transport: httppool.Transport{TLS: secure}}
//
// Like the table of package names, the connections belong to the process.
package httppool

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"exchange/internal/handshake"
	"exchange/internal/names"
)

const (
	// HeaderTimeout is how long a member may take to begin any answer.
	HeaderTimeout = time.Minute
	// dialTimeout ends a dial to a silent host, which also continues after its request.
	dialTimeout = 10 * time.Second
	// idleTimeout is how long a connection is kept for the next request, and maxIdle is how many
	// are kept for each address.
	idleTimeout = 5 * time.Second
	maxIdle     = 4
	// maxEntries bounds the TLS configurations and the host names in the pool.
	maxEntries = 256
)

// Transport is an http.RoundTripper. All equal values use the same connections.
type Transport struct {
	// TLS is used for addresses that begin with https://.
	TLS *tls.Config
}

var pool = struct {
	sync.Mutex
	transports map[Transport]*http.Transport
	// addresses has the sorted addresses that each host had at its last request.
	addresses map[string][]netip.Addr
}{transports: map[Transport]*http.Transport{}, addresses: map[string][]netip.Addr{}}

// lookup is a variable for tests.
var lookup = names.Lookup

// RoundTrip sends a request over a kept connection, or over a new one.
func (t Transport) RoundTrip(q *http.Request) (*http.Response, error) {
	host := q.URL.Hostname()
	found, _ := lookup(q.Context(), host) // the dial reports the error
	return t.current(host, slices.SortedFunc(slices.Values(found), netip.Addr.Compare)).RoundTrip(q)
}

// current returns the transport for a request to a host that has the given addresses now.
func (t Transport) current(host string, addresses []netip.Addr) *http.Transport {
	pool.Lock()
	defer pool.Unlock()
	before := pool.addresses[host]
	moved := len(before) > 0 && !slices.Equal(before, addresses)
	if moved || len(pool.transports)+len(pool.addresses) > maxEntries {
		renewLocked()
	}
	pool.addresses[host] = addresses
	if pool.transports[t] == nil {
		pool.transports[t] = &http.Transport{
			TLSClientConfig: t.TLS, DialContext: dial, TLSHandshakeTimeout: handshake.Limit,
			ResponseHeaderTimeout: HeaderTimeout, IdleConnTimeout: idleTimeout, MaxIdleConnsPerHost: maxIdle,
		}
	}
	return pool.transports[t]
}

func dial(ctx context.Context, _, address string) (net.Conn, error) {
	return names.Dial(ctx, &net.Dialer{Timeout: dialTimeout}, address)
}

// Renew makes all later requests use new connections. It closes the idle connections now, and the
// others after their requests. Call it when certificates or members have changed.
func Renew() {
	pool.Lock()
	defer pool.Unlock()
	renewLocked()
}

func renewLocked() {
	for _, t := range pool.transports {
		t.CloseIdleConnections()
	}
	clear(pool.transports)
	clear(pool.addresses)
}
