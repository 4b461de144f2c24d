package handshake

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// Patience has the timeout of the TLS handshakes of a client that tries several replicas in turn.
// The timeout is short at first, so that the client soon leaves a frozen replica. It grows with
// each round in which no replica has completed a handshake and one was late: all may be slow.
type Patience struct {
	// First is the timeout in the first round. 0 means Short.
	First time.Duration

	grown          time.Duration // the timeout in a later round, or 0
	late, answered bool          // what has happened in this round
}

func (p *Patience) timeout() time.Duration { return cmp.Or(p.grown, p.First, Short) }

// ShakeHands returns the TLS connection on top of a new connection. It closes that after a failure.
func (p *Patience) ShakeHands(ctx context.Context, plain net.Conn, address string,
	secure *tls.Config) (net.Conn, error) {
	if secure.ServerName == "" {
		secure = secure.Clone()
		secure.ServerName, _, _ = net.SplitHostPort(address)
	}
	ctx, cancel := context.WithTimeout(ctx, p.timeout())
	defer cancel()
	conn := tls.Client(plain, secure)
	if err := conn.HandshakeContext(ctx); err != nil {
		plain.Close()
		p.late = p.late || errors.Is(err, context.DeadlineExceeded)
		return nil, err
	}
	p.answered = true
	return conn, nil
}

// NextRound sets the timeout for the next round through the addresses.
func (p *Patience) NextRound() {
	next := Patience{First: p.First}
	if p.late && !p.answered {
		next.grown = Longer(p.timeout())
	}
	*p = next
}
