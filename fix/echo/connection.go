package main

import (
	"net"
	"time"

	"exchange/book"
	"exchange/fix"
)

// connection is one TCP connection. It passes received bytes to the acceptor, applies the
// acceptor's commands, and writes the answers. All of this happens under the venue's lock.
type connection struct {
	venue    *venue
	socket   net.Conn
	acceptor *fix.Acceptor
}

const (
	tickEvery    = 50 * time.Millisecond
	writeTimeout = 5 * time.Second
	readBuffer   = 16 << 10
)

func (v *venue) serve(socket net.Conn) {
	c := &connection{venue: v, socket: socket}
	c.acceptor = fix.NewAcceptor(fix.AcceptorConfig{Application: v.echo}, claimant{venue: v, c: c})
	over := make(chan struct{})
	go c.tick(over)
	defer close(over)
	buf := make([]byte, readBuffer)
	for {
		n, err := socket.Read(buf)
		v.mu.Lock()
		for rest := buf[:n]; len(rest) > 0; {
			taken := c.acceptor.Receive(v.now(), rest)
			rest = rest[taken:]
			c.settle()
			if taken == 0 {
				break // the acceptor's input is paused, and its buffer is full
			}
		}
		if err != nil {
			c.acceptor.Hangup(v.now())
			c.settle()
		}
		closed, _ := c.acceptor.Closed()
		v.mu.Unlock()
		if err != nil || closed {
			socket.Close()
			return
		}
	}
}

// tick runs the acceptor's timers until the channel is closed.
func (c *connection) tick(over chan struct{}) {
	t := time.NewTicker(tickEvery)
	defer t.Stop()
	for {
		select {
		case <-over:
			return
		case <-t.C:
		}
		c.venue.mu.Lock()
		c.acceptor.Tick(c.venue.now())
		c.settle()
		c.venue.mu.Unlock()
	}
}

// settle applies commands, delivers their events and writes the answers, until there is nothing
// left to do.
func (c *connection) settle() {
	for {
		worked := c.resend()
		commands := append([]book.Command(nil), c.acceptor.Commands()...)
		for i := range commands {
			worked = true
			events := c.venue.apply(&commands[i])
			for k := range events {
				c.deliver(&events[k])
			}
		}
		c.write()
		if !worked {
			break
		}
	}
	closed, _ := c.acceptor.Closed()
	if closed {
		c.socket.Close()
	}
	if c.acceptor.Over() && c.venue.owner == c {
		c.venue.owner = nil
	}
}

// resend serves the acceptor's pending resend, and reports whether there was one.
func (c *connection) resend() bool {
	from, to, ok := c.acceptor.ResendRequest()
	if !ok {
		return false
	}
	now := c.venue.now()
	events := c.venue.between(from, to)
	for i := range events {
		c.acceptor.Resend(now, &events[i])
	}
	c.acceptor.ResendDone(now)
	return true
}

// deliver passes an event to the acceptor, after it has served any pending resend.
func (c *connection) deliver(e *book.Event) {
	c.resend()
	c.acceptor.Deliver(c.venue.now(), e)
}

func (c *connection) write() {
	b := c.acceptor.Bytes()
	if len(b) == 0 {
		return
	}
	_ = c.socket.SetWriteDeadline(time.Now().Add(writeTimeout))
	if _, err := c.socket.Write(b); err != nil {
		c.socket.Close() // the Read in serve then fails, and ends the session
	}
	c.acceptor.Sent(len(b))
}
