package eventloop

import (
	"errors"
	"io"

	"exchange/internal/ringlink"
)

// Start serves the connection. Call it in a new goroutine: it makes the handshake of TLS or of a
// ring, and the first step, which often finds the logon. The adapter's time limit for the logon
// bounds the handshake.
func (c *Conn) Start() {
	var err error
	if accepted, isRing := c.socket.Conn.(*ringlink.Socket); isRing {
		err = c.startRing(accepted)
	} else {
		err = c.startSocket()
	}
	c.lent.Store(true)
	if err != nil {
		c.hangup(err)
	}
	c.stepAside()
}

// startSocket returns with the connection locked.
func (c *Conn) startSocket() (err error) {
	if secure := c.socket.tls; secure != nil {
		c.wake()
		err = secure.Handshake()
	}
	c.mu.Lock()
	if err != nil {
		c.noteFault(err)
		return err
	}
	return c.socket.detach()
}

// noteFault keeps an error for Owner.Closed, unless the client has only left.
func (c *Conn) noteFault(err error) {
	if !errors.Is(err, io.EOF) {
		c.fault = err
	}
}

// startRing gives the client its memory. It returns with the connection locked, like
// Conn.startSocket.
func (c *Conn) startRing(accepted *ringlink.Socket) error {
	c.wake()
	link, err := accepted.Handshake(int(c.group.leader.Load()))
	c.mu.Lock()
	if err != nil {
		c.noteFault(err)
		return err
	}
	if c.over {
		link.Unmap()
		return nil
	}
	s := &c.socket
	s.link, s.stream = link, s
	s.hasInput, s.writable = true, true
	go link.AwaitEnd(func() { c.signal(readable | writable) })
	return nil
}
