// Package counted wraps a connection that counts towards the limits of its port. The listener that
// enforces those limits calls Wrap, and a server that has a limit of its own calls Uncount.
package counted

import (
	"net"
	"sync"
)

// Wrap returns a connection that calls uncount at Uncount or Close, and release at Close. It calls
// each only once. The address remote is the client's own, even if a proxy is between.
func Wrap(conn net.Conn, remote net.Addr, uncount, release func()) net.Conn {
	p := place{remote, sync.OnceFunc(uncount), sync.OnceFunc(release)}
	if tcp, is := conn.(*net.TCPConn); is {
		return &tcpConn{tcp, p} // Servers need the further methods of a TCP connection.
	}
	return &otherConn{conn, p}
}

// Uncount frees the place of a connection from Wrap, which then keeps only its file descriptor.
// Other connections have no place.
func Uncount(conn net.Conn) {
	switch c := conn.(type) {
	case *tcpConn:
		c.uncount()
	case *otherConn:
		c.uncount()
	}
}

// place is what a connection holds until it is closed.
type place struct {
	remote           net.Addr
	uncount, release func()
}

func (p *place) close(conn net.Conn) error {
	defer p.release()
	defer p.uncount()
	return conn.Close()
}

type tcpConn struct {
	*net.TCPConn
	place
}

func (c *tcpConn) RemoteAddr() net.Addr { return c.remote }
func (c *tcpConn) Close() error         { return c.close(c.TCPConn) }

type otherConn struct {
	net.Conn
	place
}

func (c *otherConn) Close() error { return c.close(c.Conn) }
