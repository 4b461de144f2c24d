package eventloop

import "exchange/internal/tcpstate"

// OutputLost reports whether some output has not reached a client that has closed its socket. That
// happens if the client closes while output is in flight. A shared-memory connection reports unread
// output as a read error instead.
func (c *Conn) OutputLost() bool {
	s := &c.socket
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.unsent) > 0 || !s.closed && s.fd >= 0 && tcpstate.Unacknowledged(s.fd)
}
