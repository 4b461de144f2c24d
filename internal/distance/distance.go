// Package distance fits timeouts and buffers to a peer at another site. The timeouts between
// replicas are short, so that a failure within one site is noticed soon. A link to another site has
// a long round trip and loses packets, and TCP needs more time than that to repeat them.
package distance

import (
	"crypto/tls"
	"net"
	"time"
)

const (
	// farFrom is a round trip that no network within one site has.
	farFrom       = 5 * time.Millisecond
	mostAllowance = 5 * time.Second
)

// Allowance is the time to add to a timeout on the connection; 0: the peer is near, or the system
// does not tell.
func Allowance(conn net.Conn) time.Duration {
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	return allowance(roundTrip(conn))
}

// allowance is about what TCP needs to repeat one packet three times.
func allowance(roundTrip time.Duration) time.Duration {
	if roundTrip < farFrom {
		return 0
	}
	return min(time.Second+8*roundTrip, mostAllowance)
}

// BoundUnsent limits what the system keeps for a peer that does not read. A send buffer of a fixed
// size would also limit a far peer that does read, to one buffer in each round trip.
func BoundUnsent(conn *net.TCPConn, bytes int) {
	if roundTrip(conn) < farFrom || !boundOnlyUnsent(conn, bytes) {
		_ = conn.SetWriteBuffer(bytes)
	}
}
