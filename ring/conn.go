package ring

import (
	"context"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"exchange/internal/ringlink"
)

// pollFor is how long Read polls before it sleeps. Most answers come sooner than a sleeper wakes.
const pollFor = 20 * time.Microsecond

// Conn is a connection to one replica. One goroutine may read while another one writes.
type Conn struct {
	client           *ringlink.Client
	remote           net.Addr
	reading, writing direction
	closed           atomic.Bool
	drained          atomic.Bool // a read has returned io.EOF
	mapped           sync.Mutex  // keeps Close away from Leader
}

// Dial connects to the socket of a replica's rings. The context bounds the wait for the replica,
// and has no effect once Dial has returned. If the replica refuses, the error has its reason.
func Dial(ctx context.Context, path string) (*Conn, error) {
	remote := &net.UnixAddr{Name: path, Net: "unix"}
	client, err := ringlink.Dial(ctx, path)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "ring", Addr: remote, Err: err}
	}
	c := &Conn{client: client, remote: remote}
	c.reading.woken, c.writing.woken = make(chan struct{}, 1), make(chan struct{}, 1)
	go client.AwaitEnd(c.wake)
	runtime.AddCleanup(c, (*ringlink.Client).Unmap, client) // for a connection that has ended, and is not closed
	return c, nil
}

func (c *Conn) wake() {
	c.reading.wake()
	c.writing.wake()
}

// Replica is the id of the replica at the other end.
func (c *Conn) Replica() int { return c.client.Replica }

// Leader is the id of the replica that leads, as far as the connection's replica knows; 0: none.
// The value follows a change of leader within milliseconds, and costs no system call.
func (c *Conn) Leader() int {
	c.mapped.Lock()
	defer c.mapped.Unlock()
	return c.client.Leader()
}

// TryRead is Read that does not wait: it returns 0 and no error if nothing has arrived. It makes no
// allocation, and no system call unless the replica waits for room. It ignores the deadline.
func (c *Conn) TryRead(b []byte) (int, error) {
	if !c.reading.TryLock() { // another call gets what comes
		return 0, nil
	}
	defer c.reading.Unlock()
	return c.read(b)
}

func (c *Conn) read(b []byte) (int, error) {
	if c.closed.Load() {
		return 0, c.failed("read", net.ErrClosed)
	}
	n, err := c.client.Read(b)
	if err == io.EOF {
		c.drained.Store(true)
		return 0, io.EOF
	}
	return n, c.failed("read", err)
}

// Read waits for bytes from the replica. It returns io.EOF when the replica has ended the
// connection or has died, after all that the replica had written.
func (c *Conn) Read(b []byte) (int, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	for began := time.Now(); c.closed.Load() || !c.reading.expired(); {
		if n, err := c.read(b); n > 0 || err != nil || len(b) == 0 {
			return n, err
		}
		if time.Since(began) > pollFor && c.client.Watch().AskForBell() {
			c.reading.sleep()
		}
	}
	return 0, c.failed("read", os.ErrDeadlineExceeded)
}

// TryWrite is Write that does not wait: it takes as many bytes as the ring has room for. The caller
// offers the rest again. It makes no allocation, and no system call unless the replica sleeps. It
// ignores the deadline.
func (c *Conn) TryWrite(b []byte) (int, error) {
	if !c.writing.TryLock() { // another call has the room
		return 0, nil
	}
	defer c.writing.Unlock()
	return c.write(b, false)
}

func (c *Conn) write(b []byte, bell bool) (int, error) {
	switch {
	case c.closed.Load():
		return 0, c.failed("write", net.ErrClosed)
	case c.drained.Load():
		return 0, c.failed("write", syscall.EPIPE)
	}
	n, err := c.client.Write(b, bell)
	return n, c.failed("write", err)
}

// Write waits until the ring has taken all bytes. As with TCP, that does not prove that the replica
// reads them: only its answer does.
func (c *Conn) Write(b []byte) (written int, err error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	for c.closed.Load() || !c.writing.expired() {
		n, err := c.write(b[written:], true)
		written += n
		if written == len(b) || err != nil {
			return written, err
		}
		c.writing.sleep()
	}
	return written, c.failed("write", os.ErrDeadlineExceeded)
}

// Close ends the connection and frees its memory. The replica still reads what was written.
func (c *Conn) Close() error {
	if c.closed.Swap(true) {
		return c.failed("close", net.ErrClosed)
	}
	c.wake()
	for _, user := range []sync.Locker{&c.reading, &c.writing, &c.mapped} {
		user.Lock()
		defer user.Unlock()
	}
	c.client.Acknowledge()
	c.client.Unmap()
	return c.client.Socket.Close()
}

// failed returns an error as package net has them, or nil.
func (c *Conn) failed(op string, err error) error {
	if err == nil {
		return nil
	}
	return &net.OpError{Op: op, Net: "ring", Addr: c.remote, Err: err}
}

// LocalAddr is the address of the client's socket, which has no name.
func (c *Conn) LocalAddr() net.Addr { return c.client.Socket.LocalAddr() }

// RemoteAddr is the path that was given to Dial.
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline sets the deadlines of Read and Write.
func (c *Conn) SetDeadline(t time.Time) error {
	c.reading.setDeadline(t)
	c.writing.setDeadline(t)
	return nil
}

// SetReadDeadline sets the deadline of Read, also of one that waits. The zero time means none.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.reading.setDeadline(t)
	return nil
}

// SetWriteDeadline sets the deadline of Write, also of one that waits. The zero time means none.
func (c *Conn) SetWriteDeadline(t time.Time) error {
	c.writing.setDeadline(t)
	return nil
}
