package admission

import (
	"net"
	"time"

	"exchange/internal/counted"
	"exchange/internal/distance"
	"exchange/internal/proxied"
)

// sendBuffer limits the unsent bytes that the kernel buffers for one client. By default the kernel
// buffers megabytes for each client that does not read, and filling many such buffers wastes
// processor time.
const sendBuffer = 256 << 10

// Listener is a net.Listener that refuses the connections which exceed the limits of a Door.
type Listener struct {
	net.Listener
	door *Door
	// The function refused sends the reason for a refusal in the port's protocol, and closes the
	// connection.
	refused func(conn net.Conn, why error)
	// The function pace is called for each admitted connection, and returns how long the next
	// Accept must pause.
	pace  func() time.Duration
	pause time.Duration
}

// NewListener wraps l so that it enforces the limits of door. It passes each refused connection to
// the function refused, which must close it. The function pace returns the pause after each
// admitted connection.
func NewListener(l net.Listener, door *Door, pace func() time.Duration,
	refused func(conn net.Conn, why error)) *Listener {
	return &Listener{Listener: l, door: door, pace: pace, refused: refused}
}

// Accept returns the next admitted connection. It pauses between admitted connections, but not
// after a refusal, because a flood of refused connections would then fill the kernel's backlog.
// Only one goroutine may call Accept.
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
		remote := conn.RemoteAddr()
		if tcp := proxied.Socket(conn); tcp != nil {
			distance.BoundUnsent(tcp, sendBuffer)
			conn = tcp
		}
		return counted.Wrap(conn, remote, func() { l.door.leave(AddressOf(remote)) }, func() {
			if takesDescriptor(remote) {
				descriptors.give()
			}
		}), nil
	}
}
