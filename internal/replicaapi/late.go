package replicaapi

import (
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
	"time"

	"exchange/internal/failure"
	"exchange/internal/handshake"

	"github.com/valyala/fasthttp"
)

// A request's timeout is short, so that a frozen replica is noticed soon. fasthttp would end the
// TLS handshake with the request, and a replica whose handshakes take longer would never be
// reached. So a Client makes the handshakes itself, and a late one serves the next request.

// maxLate is how many handshakes with one address may continue after their requests.
const maxLate = 4

// securePort is what a Client knows about one address with TLS.
type securePort struct {
	// finished passes a connection, or the refusal of a certificate, to any request that needs one.
	finished chan handshakeResult
	// late has an element for each handshake that continues after its request.
	late chan struct{}
	// alert is the replica's refusal of our certificate, until Send has reported it (refused.go).
	alert atomic.Pointer[error]
}

type handshakeResult struct {
	conn net.Conn
	err  error
}

func (c *Client) securePort(address string) *securePort {
	p, known := c.securePorts.Load(address)
	if !known {
		p, _ = c.securePorts.LoadOrStore(address,
			&securePort{finished: make(chan handshakeResult), late: make(chan struct{}, maxLate)})
	}
	return p.(*securePort)
}

// dialTLS returns the first connection whose handshake is complete: its own, or that of an earlier
// request. So a handshake that the network has lost delays no later request.
func (c *Client) dialTLS(address string, timeout time.Duration) (net.Conn, error) {
	p := c.securePort(address)
	if alert := p.alert.Load(); alert != nil {
		return nil, *alert // fasthttp repeats a request whose connection was closed
	}
	select {
	case r := <-p.finished:
		return r.conn, r.err
	default:
	}
	if timeout <= 0 {
		timeout = dialTimeout
	}
	expired := time.After(timeout)
	plain, err := c.dial(address, timeout)
	if err != nil {
		return nil, err
	}
	conn := c.secure(plain, address)
	failed, left := make(chan error, 1), make(chan struct{})
	defer close(left)
	go p.shakeHands(conn, failed, left)
	select {
	case r := <-p.finished:
		return r.conn, r.err
	case err := <-failed:
		return nil, err
	case <-expired:
		return nil, fasthttp.ErrTimeout
	}
}

// secure returns the TLS layer for a connection to an address.
func (c *Client) secure(plain net.Conn, address string) *tls.Conn {
	secure := c.options.TLS.Clone()
	if secure == nil {
		secure = new(tls.Config)
	}
	if secure.ServerName == "" {
		secure.ServerName, _, _ = net.SplitHostPort(address)
	}
	return tls.Client(plain, secure)
}

// shakeHands makes a handshake, and offers its result to all requests for a while. An error that
// concerns only this connection, such as a reset, goes to the channel failed instead. The channel
// left is closed when the request that has made the connection no longer waits.
func (p *securePort) shakeHands(conn *tls.Conn, failed chan<- error, left <-chan struct{}) {
	ctx, cancel := context.WithTimeout(context.Background(), handshake.Limit)
	defer cancel()
	go func() {
		<-left
		select {
		case p.late <- struct{}{}:
			<-ctx.Done()
			<-p.late
		default:
			cancel()
		}
	}()
	r := handshakeResult{conn: alertConn{conn, p}}
	if err := conn.HandshakeContext(ctx); err != nil {
		conn.Close()
		r = handshakeResult{err: err}
	}
	if r.err != nil && !failure.InTLS(r.err) {
		failed <- r.err
		return
	}
	select {
	case p.finished <- r:
	case <-time.After(idleTimeout):
		conn.Close()
	}
}
