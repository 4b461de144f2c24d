package replicaapi

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"syscall"

	"exchange/internal/failure"

	"github.com/valyala/fasthttp"
)

// In TLS 1.3, a client learns only by reading that its certificate was refused, and fasthttp
// reports that alert as a closed connection.

// alertConn is a connection that stores such an alert for explain.
type alertConn struct {
	*tls.Conn
	port *securePort
}

func (c alertConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if failure.InTLS(err) {
		c.port.alert.Store(new(err))
	}
	return n, err
}

func (c alertConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if isReset(err) {
		_, _ = c.Read(make([]byte, 1)) // the alert may have come before the reset
	}
	return n, err
}

func isReset(err error) bool {
	return errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET)
}

// explain returns the cause of a failed request. If the connection was closed and no alert is
// stored, explain repeats the handshake, without a request.
func (c *Client) explain(ctx context.Context, q *fasthttp.Request, err error) error {
	if string(q.URI().Scheme()) != "https" {
		return err
	}
	address := fasthttp.AddMissingPort(string(q.URI().Host()), true)
	var alert error
	if stored := c.securePort(address).alert.Swap(nil); stored != nil {
		alert = *stored
	} else if errors.Is(err, fasthttp.ErrConnectionClosed) || isReset(err) {
		alert = c.alertAfterHandshake(ctx, address)
	}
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
	conn := c.secure(plain, address)
	if conn.Handshake() != nil {
		return nil
	}
	_ = conn.CloseWrite() // This fails if the replica has closed the connection after its alert.
	if _, err := conn.Read(make([]byte, 1)); failure.InTLS(err) {
		return err
	}
	return nil
}
