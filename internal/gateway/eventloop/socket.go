package eventloop

import (
	"crypto/tls"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"exchange/internal/ringlink"
	"exchange/internal/tcpstate"
	"exchange/internal/waitset"
)

const (
	// maxUnsent is how much output may be unsent before no more input is read. Reports never get
	// there, but TLS answers some records by itself.
	maxUnsent = 1 << 20
	// recordsAtOnce bounds the TLS records or the frames of a ring that one step reads: a client
	// may make them tiny.
	recordsAtOnce = 64
)

// socket is the byte stream of a connection. Until detach it is the accepted net.Conn, which waits:
// the TLS handshake uses that, and a virtual connection always does. After detach nothing waits.
// Read returns EAGAIN, after which a tls.Conn can go on, and Write keeps what the system does not
// take, because a tls.Conn cannot go on after a failed write.
//
// With a link the bytes go through shared memory instead (rings.go), and there is no detach.
//
// The poller reports changes only, so the socket remembers whether a read or write may succeed.
type socket struct {
	net.Conn
	tls    *tls.Conn      // on top of Read and Write; nil: there is none
	stream io.ReadWriter  // tls, or else the socket; nil: there is no handshake yet, or output failed
	link   *ringlink.Link // nil: the bytes go through the socket itself
	unsent []byte
	// hasInput: the socket or its TLS layer may have input.
	hasInput, readable, writable, untilEmpty bool

	resets atomic.Bool // close resets the connection
	mu     sync.Mutex  // keeps close away from a system call on fd, whose number is used again
	fd     int         // -1 until detach
	closer func() error
	closed bool
}

// detach takes the socket away from the runtime's poller.
func (s *socket) detach() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return net.ErrClosed
	}
	fd, closer, err := takeDescriptor(s.Conn)
	if err != nil {
		return err
	}
	s.fd, s.closer, s.stream = fd, closer, s
	if s.tls != nil {
		s.stream = s.tls
	}
	s.hasInput, s.readable, s.writable = true, true, true
	return nil
}

// waits tells whether reads and writes are still those of the accepted net.Conn.
func (s *socket) waits() bool { return s.fd < 0 && s.link == nil }

// hungUp asks the system, or a virtual connection.
func (s *socket) hungUp() bool {
	if virtual, is := s.Conn.(interface{ HungUp() bool }); is {
		return virtual.HungUp()
	}
	if s.link != nil {
		return s.link.HungUp()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed || s.fd >= 0 && peerClosed(s.fd)
}

// inputAge asks the system, or a virtual connection. It returns 0 for a ring.
func (s *socket) inputAge() time.Duration {
	if virtual, is := s.Conn.(interface{ InputAge() time.Duration }); is {
		return virtual.InputAge()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.fd < 0 {
		return 0
	}
	return tcpstate.OfDescriptor(s.fd).Age
}

// note takes the poller's signals.
func (s *socket) note(signals uint32) {
	if signals&readable != 0 {
		s.hasInput, s.readable = true, true
	}
	s.writable = s.writable || signals&writable != 0
	s.untilEmpty = s.untilEmpty || signals&untilEmpty != 0
}

// receive reads what has arrived, which may be nothing. An error comes after all input.
func (s *socket) receive(b []byte) (n int, err error) {
	for records := 0; err == nil && n < len(b) && records < recordsAtOnce; records++ {
		var read int
		read, err = s.stream.Read(b[n:])
		n += read
	}
	s.hasInput = err != syscall.EAGAIN
	if n > 0 || !s.hasInput {
		return n, nil
	}
	return 0, err
}

func (s *socket) Read(b []byte) (int, error) {
	switch {
	case s.link != nil:
		return s.readRing(b)
	case s.waits():
		return s.Conn.Read(b)
	case !s.readable:
		return 0, syscall.EAGAIN
	}
	n, err := s.call(waitset.Receive, b)
	switch {
	case err == syscall.EAGAIN, err == nil && 0 < n && n < len(b) && !s.untilEmpty:
		s.readable = false
	case err == nil && n == 0:
		err = io.EOF
	}
	return n, err
}

// send writes all of b, or keeps the rest for flush.
func (s *socket) send(b []byte) error {
	if s.stream == nil {
		return net.ErrClosed
	}
	_, err := s.stream.Write(b)
	return err
}

func (s *socket) Write(b []byte) (n int, err error) {
	if s.waits() {
		return s.Conn.Write(b)
	}
	if len(s.unsent) == 0 {
		if n, err = s.offer(b); err != nil {
			return 0, err
		}
	}
	s.unsent = append(s.unsent, b[n:]...)
	return len(b), nil
}

// flush writes as much of what is unsent as the system takes.
func (s *socket) flush() error {
	if len(s.unsent) == 0 || !s.writable {
		return nil
	}
	n, err := s.offer(s.unsent)
	s.unsent = s.unsent[:copy(s.unsent, s.unsent[n:])]
	return err
}

// offer writes as much of b as the system takes.
func (s *socket) offer(b []byte) (n int, err error) {
	if s.link != nil {
		n, err = s.link.Write(b, true)
	} else {
		n, err = s.call(waitset.Send, b)
	}
	s.writable = n == len(b)
	if err == syscall.EAGAIN {
		return 0, nil
	}
	return n, err
}

// call makes a system call that does not wait.
func (s *socket) call(f func(fd int, b []byte) (int, error), b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.closed {
		if n, err := f(s.fd, b); err != syscall.EINTR {
			return max(n, 0), err
		}
	}
	return 0, net.ErrClosed
}

// drop gives up the output. Nothing may follow the hole.
func (s *socket) drop() { s.unsent, s.stream = nil, nil }

// closeOutput tells the client that no more output follows; false: this socket cannot.
func (s *socket) closeOutput() bool {
	switch {
	case s.waits() || s.stream == nil:
		return false
	case s.link != nil:
		return s.link.CloseWrite() == nil
	case s.tls != nil:
		return s.tls.CloseWrite() == nil
	}
	_, err := s.call(func(fd int, _ []byte) (int, error) { return 0, syscall.Shutdown(fd, syscall.SHUT_WR) }, nil)
	return err == nil
}

// shutdown closes the socket in order: TLS says so to the client first, if there is room for that.
func (s *socket) shutdown() {
	if s.tls != nil && s.stream != nil {
		_ = s.tls.CloseWrite()
	}
	s.drop()
	s.close()
}

// close closes the socket at once. Any goroutine may call it, more than once.
func (s *socket) close() {
	s.mu.Lock()
	wasClosed := s.closed
	s.closed = true
	s.mu.Unlock()
	if wasClosed {
		return
	}
	if tcp, is := s.Conn.(interface{ SetLinger(int) error }); is && s.resets.Load() { // if that fails it ends in order
		if s.fd < 0 {
			_ = tcp.SetLinger(0)
		} else {
			_ = syscall.SetsockoptLinger(s.fd, syscall.SOL_SOCKET, syscall.SO_LINGER, &syscall.Linger{Onoff: 1})
		}
	}
	_ = s.closer()
}
