package tcp

import (
	"cmp"
	"io"
	"net"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// stream is a non-blocking connection for the goroutine that polls the Provider. tryRead and
// tryWrite return 0 and a nil error if they would have to wait.
type stream interface {
	tryRead(b []byte) (int, error)
	tryWrite(b []byte) (int, error)
	close()
}

// socket is a stream over plain TCP, which the polling goroutine reads and writes directly. The
// callbacks for syscall.RawConn are created once, so that a call allocates nothing.
type socket struct {
	conn           *net.TCPConn
	raw            syscall.RawConn
	reader, writer func(fd uintptr) bool
	// These fields carry the buffer and the results of the current call to and from the callbacks.
	b   []byte
	n   int
	err error
}

func newSocket(c *net.TCPConn) (*socket, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	s := &socket{conn: c, raw: raw}
	s.reader = func(fd uintptr) bool {
		s.n, s.err = unix.Read(int(fd), s.b)
		return true
	}
	s.writer = func(fd uintptr) bool {
		s.n, s.err = unix.Write(int(fd), s.b)
		return true
	}
	return s, nil
}

func (s *socket) tryRead(b []byte) (int, error) {
	s.b = b
	err := s.raw.Read(s.reader)
	if err == nil && s.err == nil && s.n == 0 {
		return 0, io.EOF
	}
	return s.outcome(err)
}

func (s *socket) tryWrite(b []byte) (int, error) {
	s.b = b
	return s.outcome(s.raw.Write(s.writer))
}

// outcome returns the result of a read or write. err is the error from syscall.RawConn. EAGAIN and
// EINTR count as 0 bytes without an error.
func (s *socket) outcome(err error) (int, error) {
	if err = cmp.Or(err, s.err); err == unix.EAGAIN || err == unix.EINTR {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	return s.n, nil
}

func (s *socket) close() { s.conn.Close() }

// pump is a stream over a connection that has only blocking calls, such as TLS. One goroutine reads
// and another writes. They exchange data with tryRead and tryWrite through two bounded buffers.
type pump struct {
	conn      net.Conn
	mu        sync.Mutex
	received  []byte
	unsent    []byte
	err       error
	room, out *sync.Cond
}

// pumpBytes is the limit for each of a pump's two buffers.
const pumpBytes = 256 << 10

func newPump(c net.Conn) *pump {
	p := &pump{conn: c, received: make([]byte, 0, pumpBytes), unsent: make([]byte, 0, pumpBytes)}
	p.room, p.out = sync.NewCond(&p.mu), sync.NewCond(&p.mu)
	go p.readAll()
	go p.writeAll()
	return p
}

func (p *pump) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = cmp.Or(p.err, err)
	p.room.Broadcast()
	p.out.Broadcast()
}

func (p *pump) readAll() {
	b := make([]byte, MaxPiece)
	for {
		n, err := p.conn.Read(b)
		p.mu.Lock()
		for len(p.received)+n > pumpBytes && p.err == nil {
			p.room.Wait()
		}
		p.received = append(p.received, b[:n]...)
		p.mu.Unlock()
		if err != nil {
			p.fail(err)
			return
		}
	}
}

func (p *pump) writeAll() {
	b := make([]byte, 0, pumpBytes)
	for {
		p.mu.Lock()
		for len(p.unsent) == 0 && p.err == nil {
			p.out.Wait()
		}
		if p.err != nil {
			p.mu.Unlock()
			return
		}
		b = append(b[:0], p.unsent...)
		p.unsent = p.unsent[:0]
		p.mu.Unlock()
		if _, err := p.conn.Write(b); err != nil {
			p.fail(err)
			return
		}
	}
}

func (p *pump) tryRead(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := copy(b, p.received)
	if n == 0 {
		return 0, p.err
	}
	p.received = append(p.received[:0], p.received[n:]...)
	p.room.Signal()
	return n, nil
}

func (p *pump) tryWrite(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		return 0, p.err
	}
	n := min(len(b), pumpBytes-len(p.unsent))
	p.unsent = append(p.unsent, b[:n]...)
	if n > 0 {
		p.out.Signal()
	}
	return n, nil
}

func (p *pump) close() {
	p.fail(net.ErrClosed)
	hangUp(p.conn)
}
