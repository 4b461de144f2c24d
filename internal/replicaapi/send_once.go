package replicaapi

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/valyala/fasthttp"
)

// ErrLeaderChanged is the cause with which a caller ends a request to a leader that was replaced. A
// frozen leader closes no connection, so only the caller can end the request.
var ErrLeaderChanged = errors.New("the leader changed before it answered")

// SendOnce is Send for a request that must not take effect after the caller has given it up. It
// uses a connection of its own, and never repeats the request. When ctx or the timeout ends, it
// resets the connection. The kernel then drops what it has not delivered, and a replica that finds
// the request later does not execute it. The error is then the cause of ctx, or
// fasthttp.ErrTimeout.
func (c *Client) SendOnce(ctx context.Context, q *fasthttp.Request, timeout time.Duration) (*fasthttp.Response, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fasthttp.ErrTimeout)
	defer cancel()
	c.setHeaders(q.Header.Set)
	q.SetConnectionClose()
	secure := string(q.URI().Scheme()) == "https"
	host := fasthttp.HostClient{
		Addr: fasthttp.AddMissingPort(string(q.URI().Host()), secure), IsTLS: secure, TLSConfig: c.options.TLS,
		Dial:                      func(address string) (net.Conn, error) { return c.dialUntil(ctx, address) },
		MaxIdemponentCallAttempts: 1, MaxResponseBodySize: c.options.MaxAnswerBytes, NoDefaultUserAgentHeader: true,
	}
	answer := new(fasthttp.Response)
	err := host.Do(q, answer)
	switch {
	case err == nil:
		return answer, nil
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	}
	return nil, c.explain(ctx, q, err)
}

// DoOnce is SendOnce for a request without headers of its own.
func (c *Client) DoOnce(ctx context.Context, method, address, path, body string,
	timeout time.Duration) (*fasthttp.Response, error) {
	q := newRequest(method, address, path, body)
	defer fasthttp.ReleaseRequest(q)
	return c.SendOnce(ctx, q, timeout)
}

// dialUntil makes a connection that is reset when ctx ends, and also when the process ends.
func (c *Client) dialUntil(ctx context.Context, address string) (net.Conn, error) {
	conn, err := c.dialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if tcp, is := conn.(*net.TCPConn); is {
		_ = tcp.SetLinger(0) // if this fails, the connection is closed in order
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	return conn, nil
}
