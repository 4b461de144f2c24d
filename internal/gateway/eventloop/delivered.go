package eventloop

import "exchange/internal/tcpstate"

// OutputLost tells whether some output has not reached a client that has closed its socket. That
// happens if the output and the end of the input have crossed. A ring reports this as an error.
func (c *Conn) OutputLost() bool {
	s := &c.socket
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.unsent) > 0 || !s.closed && s.fd >= 0 && tcpstate.Unacknowledged(s.fd)
}
