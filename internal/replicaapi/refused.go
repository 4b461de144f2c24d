package replicaapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"syscall"

	"exchange/internal/failure"

	"github.com/valyala/fasthttp"
)

// explain returns the cause of a failed request. In TLS 1.3, a client learns only by reading that
// its certificate was refused, and fasthttp reports that alert as a closed connection. So explain
// repeats the handshake, without a request.
func (c *Client) explain(ctx context.Context, q *fasthttp.Request, err error) error {
	closed := errors.Is(err, fasthttp.ErrConnectionClosed) || errors.Is(err, syscall.EPIPE) ||
		errors.Is(err, syscall.ECONNRESET)
	if !closed || string(q.URI().Scheme()) != "https" {
		return err
	}
	alert := c.alertAfterHandshake(ctx, fasthttp.AddMissingPort(string(q.URI().Host()), true))
	if alert == nil {
		return err
	}
	return fmt.Errorf("the replica runs, but refuses the caller's certificate: %w", alert)
}

// alertAfterHandshake returns the alert with which a replica answers our part of a handshake. It
// returns nil if the replica accepts the handshake, or if anything else fails.
func (c *Client) alertAfterHandshake(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	plain, err := c.dialUntil(ctx, address)
	if err != nil {
		return nil
	}
	secure := c.options.TLS.Clone()
	if secure == nil {
		secure = new(tls.Config)
	}
	if secure.ServerName == "" {
		secure.ServerName, _, _ = net.SplitHostPort(address)
	}
	conn := tls.Client(plain, secure)
	if conn.Handshake() != nil {
		return nil
	}
	_ = conn.CloseWrite() // This fails if the replica has closed the connection after its alert.
	if _, err := conn.Read(make([]byte, 1)); failure.InTLS(err) {
		return err
	}
	return nil
}
