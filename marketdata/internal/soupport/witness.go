package soupport

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"exchange/internal/counted"
)

// A witness is a subscriber's second connection, which shows whether its first replica has failed.
// It must not take the place of a subscriber. So it says what it is, in a debug packet before its
// login. A port that has room for it repeats that packet, and counts it separately.

const (
	// Witness is the text of both debug packets.
	Witness = "witness"
	// witnessLasts is how long a port keeps a witness, which leaves sooner by itself.
	witnessLasts = 5 * time.Second
)

var errWitnessStays = errors.New("a witness has stayed too long")

// AdmitWitness stops counting a connection towards the limits on connections, and reports whether
// it did. A port has at most MaxConnections witnesses.
func (p *Port[C]) AdmitWitness(c C, conn net.Conn) bool {
	p.Lock()
	defer p.Unlock()
	if _, is := p.witnesses[c]; is || len(p.witnesses) >= p.MaxConnections {
		return false
	}
	p.witnesses[c] = struct{}{}
	time.AfterFunc(witnessLasts, func() { c.End(errWitnessStays) })
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	counted.Uncount(conn)
	return true
}

// Subscribers returns the number of open connections that are no witnesses.
func (p *Port[C]) Subscribers() int {
	p.Lock()
	defer p.Unlock()
	return len(p.Conns) - len(p.witnesses)
}
