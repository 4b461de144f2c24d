package admission

import (
	"net"
	"sync"
	"time"

	"exchange/internal/distance"
	"exchange/internal/proxied"
)

// sendBuffer is what the system keeps of what was written to one client and not read. Left to
// itself it takes megabytes for each that does not read, and filling them all at once takes the
// processors' time.
const sendBuffer = 256 << 10

// Listener accepts the connections that a door lets in, and refuses the others.
type Listener struct {
	net.Listener
	door *Door
	// refused says why in the port's protocol.
	refused func(conn net.Conn, why error)
	// pace counts a connection that is let in, and gives the pause before the next one.
	pace  func() time.Duration
	pause time.Duration
}

// NewListener makes one. A refused connection is given to refused, which closes it.
func NewListener(l net.Listener, door *Door, pace func() time.Duration,
	refused func(conn net.Conn, why error)) *Listener {
	return &Listener{Listener: l, door: door, pace: pace, refused: refused}
}

// Accept waits for a connection that is let in. Those are paced, refusals are not: a flood would
// fill the system's queue for all. One goroutine calls it.
func (l *Listener) Accept() (net.Conn, error) {
	time.Sleep(l.pause)
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if why := l.door.Enter(conn.RemoteAddr(), time.Now()); why != nil {
			l.refused(conn, why)
			continue
		}
		l.pause = l.pace()
		if tcp := proxied.Socket(conn); tcp != nil {
			distance.BoundUnsent(tcp, sendBuffer)
			return &guestConn{TCPConn: tcp, remote: conn.RemoteAddr(), door: l.door}, nil
		}
		return &otherConn{Conn: conn, door: l.door}, nil
	}
}

// guestConn leaves the door when it is closed. Everything else is the connection's own.
type guestConn struct {
	*net.TCPConn
	remote net.Addr
	door   *Door
	once   sync.Once
}

// RemoteAddr is the client's address, also behind a proxy.
func (c *guestConn) RemoteAddr() net.Addr { return c.remote }

// Close closes the connection.
func (c *guestConn) Close() error {
	err := c.TCPConn.Close()
	c.once.Do(func() { c.door.Leave(c.RemoteAddr()) })
	return err
}

type otherConn struct {
	net.Conn
	door *Door
	once sync.Once
}

// Close closes the connection.
func (c *otherConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(func() { c.door.Leave(c.RemoteAddr()) })
	return err
}
