package names

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"
)

// nextAddressAfter is how long a connection to one address of a name may take before the next
// address is tried beside it.
const nextAddressAfter = 100 * time.Millisecond

// Dial connects by TCP to HOST:PORT, at the addresses of Lookup. The dialer's Timeout bounds the
// lookup, and then each attempt. If all attempts fail, the error is that of the first address.
func Dial(ctx context.Context, d *net.Dialer, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return d.DialContext(ctx, "tcp", address)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	looking := ctx
	if d.Timeout > 0 {
		var end func()
		looking, end = context.WithTimeout(ctx, d.Timeout)
		defer end()
	}
	found, err := Lookup(looking, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	return dialAny(ctx, fromOwnHost(d), found, port)
}

// DialHTTP is Dial for http.Transport.DialContext.
func DialHTTP(ctx context.Context, _, address string) (net.Conn, error) {
	return Dial(ctx, new(net.Dialer), address)
}

// dialAny returns the first connection that is made. ctx ends the other attempts.
func dialAny(ctx context.Context, d *net.Dialer, found []netip.Addr, port string) (net.Conn, error) {
	conn, next := make(chan net.Conn), make(chan error, 1)
	attempt := func(dial func() (net.Conn, error), failed chan<- error) {
		c, err := dial()
		if err != nil {
			failed <- err
			return
		}
		select {
		case conn <- c:
		case <-ctx.Done():
			c.Close()
			failed <- ctx.Err()
		}
	}
	first := func() (net.Conn, error) { return d.DialContext(ctx, "tcp", net.JoinHostPort(found[0].String(), port)) }
	if len(found) == 1 {
		return first()
	}
	own := make(chan error, 1)
	go attempt(first, own)
	var err error
	select {
	case c := <-conn:
		return c, nil
	case err = <-own:
	case <-time.After(nextAddressAfter):
	}
	go attempt(func() (net.Conn, error) { return dialAny(ctx, d, found[1:], port) }, next)
	for othersFailed := false; err == nil || !othersFailed; {
		select {
		case c := <-conn:
			return c, nil
		case err = <-own:
		case <-next:
			othersFailed = true
		}
	}
	return nil, err
}

// ListensAt returns the address at which package net would listen for a host: its first one of
// IPv4, if it has one.
func ListensAt(ctx context.Context, lookup LookupFunc, host string) (netip.Addr, error) {
	found, err := lookup(ctx, host)
	if err != nil {
		return netip.Addr{}, err
	}
	first := slices.IndexFunc(found, func(at netip.Addr) bool { return at.Unmap().Is4() })
	return found[max(first, 0)].Unmap(), nil
}

// Numeric replaces the name in HOST:PORT by the address of ListensAt.
func Numeric(address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return address, nil // whoever uses it reports what is wrong
	}
	at, err := ListensAt(context.Background(), Lookup, host)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(at.String(), port), nil
}

// Listen opens a TCP port at the address of Numeric.
func Listen(address string) (net.Listener, error) {
	at, err := Numeric(address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	return net.Listen("tcp", at)
}
