package eventloop

import (
	"errors"
	"io"

	"exchange/internal/ringlink"
)

// Start performs any TLS or shared-memory handshake, runs the connection's first step, and passes
// the connection to its event loop. It blocks, so call it in a new goroutine. The adapter's logon
// timeout also limits the handshake.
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
	c.stepOutsideLoop()
}

// startSocket performs the TLS handshake, if any, and makes the socket non-blocking. It returns
// with c.mu locked, even after an error.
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

// noteFault saves a handshake's error for Owner.Closed. It ignores io.EOF, which only means that
// the client has left.
func (c *Conn) noteFault(err error) {
	if !errors.Is(err, io.EOF) {
		c.fault = err
	}
}

// startRing performs the handshake that gives a client its shared memory. It returns with c.mu
// locked, even after an error.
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
