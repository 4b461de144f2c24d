package memcached

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"exchange/internal/waitset"

	"golang.org/x/sys/unix"
)

// socket is a connection whose reads may poll (poll.go). Each packet on a connection that the Go
// runtime watches wakes a thread, even if no goroutine sleeps on it. So a read that polls detaches
// the descriptor from the runtime, and a call that has to sleep attaches it again.
//
// One goroutine may read while another one writes. Any goroutine may call the other methods.
type socket struct {
	reads poller
	// idles is true for a client's socket. A session that sleeps on it does not count as busy,
	// because the client may take any time.
	idles bool

	mu          sync.Mutex // nobody sleeps with this lock
	attached    stream     // nil while the socket is detached
	fd          int        // valid while the socket is detached
	sleepers    int        // calls that use attached without the lock
	hasDeadline bool
}

// stream is a connection that the Go runtime watches.
type stream interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
}

// newSocket takes over the connection. From then on, only the socket's close is sure to end it.
func newSocket(conn net.Conn, busy *atomic.Int32) *socket {
	return &socket{reads: poller{busy: busy}, attached: conn}
}

func (s *socket) Read(b []byte) (n int, err error) {
	ready := func() bool {
		n = s.readNow(b)
		return n > 0
	}
	s.reads.wait(ready, func() { n, err = s.sleepIn(stream.Read, b) })
	return n, err
}

func (s *socket) Write(b []byte) (int, error) {
	sent := s.writeNow(b)
	if sent == len(b) {
		return sent, nil
	}
	n, err := s.sleepIn(stream.Write, b[sent:])
	return sent + n, err
}

// readNow reads the bytes that have arrived. It leaves a failed connection to sleepIn.
func (s *socket) readNow(b []byte) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.detach()
	if s.attached == nil {
		n, _ = waitset.Receive(s.fd, b)
	}
	return n
}

// writeNow writes the bytes that a detached socket takes at once.
func (s *socket) writeNow(b []byte) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.attached == nil {
		n, _ = waitset.Send(s.fd, b)
	}
	return n
}

// sleepIn reads or writes through the Go runtime.
func (s *socket) sleepIn(transfer func(stream, []byte) (int, error), b []byte) (int, error) {
	if s.idles {
		s.reads.busy.Add(-1)
		defer s.reads.busy.Add(1)
	}
	s.mu.Lock()
	conn := s.attach()
	s.sleepers++
	s.mu.Unlock()
	n, err := transfer(conn, b)
	s.mu.Lock()
	s.sleepers--
	s.mu.Unlock()
	return n, err
}

// detach replaces the connection with a copy of its descriptor. The socket stays attached if it is
// in use, has a deadline or is closed, or if no descriptor is free. The caller holds the lock.
func (s *socket) detach() {
	if s.attached == nil || s.sleepers > 0 || s.hasDeadline {
		return
	}
	err := control(s.attached, func(fd uintptr) (err error) {
		s.fd, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0)
		return err
	})
	if err == nil {
		s.attached.Close()
		s.attached = nil
	}
}

// attach returns the connection. It uses os.NewFile, because net.FileConn fails if no descriptor is
// free. The caller holds the lock.
func (s *socket) attach() stream {
	if s.attached == nil {
		s.attached = os.NewFile(uintptr(s.fd), "socket")
	}
	return s.attached
}

// control calls f with the connection's descriptor.
func control(conn stream, f func(fd uintptr) error) error {
	plain, is := conn.(syscall.Conn)
	if !is {
		return errors.ErrUnsupported
	}
	raw, err := plain.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { err = f(fd) })
	return cmp.Or(closed, err)
}

// setReadDeadline makes reads fail from that time on. The zero time removes the deadline.
func (s *socket) setReadDeadline(t time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hasDeadline || !t.IsZero() {
		s.hasDeadline = !t.IsZero()
		_ = s.attach().SetReadDeadline(t)
	}
}

func (s *socket) closeWrite() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if conn, can := s.attached.(interface{ CloseWrite() error }); can {
		return conn.CloseWrite()
	}
	shutDown := func(fd uintptr) error { return unix.Shutdown(int(fd), unix.SHUT_WR) }
	return control(s.attach(), shutDown)
}

func (s *socket) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attach().Close()
}
