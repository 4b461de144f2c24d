package redis

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// source is the socket on which the leader's redis-server sends its replication stream. The loop
// reads it in each turn, without waiting: the stream is then often decided before the session has
// the answers that depend on it. Go's poller does not know the socket, and wakes no thread for it.
//
// A command that is longer than the buffer would keep the loop busy with copying. A goroutine reads
// the rest of that.
type source struct {
	effects *effects
	failed  chan<- error
	reading sync.Mutex // held by whoever uses the following
	fd      int        // -1: closed, or broken
	buf     []byte     // what is not a whole command or transaction yet
	cuts    stream
}

const (
	sourceBuffer = 256 << 10
	// sourcePatience is how long the goroutine waits before it looks whether the lead has ended,
	// ms.
	sourcePatience = 100
)

// newSource takes the socket of a connection that has asked for the stream.
func newSource(c *connection, e *effects, failed chan<- error) (*source, error) {
	s := &source{effects: e, failed: failed, buf: make([]byte, c.in.Buffered(), sourceBuffer)}
	_, _ = c.in.Read(s.buf) // it is in memory
	var err error
	s.fd, err = detach(c.Conn.(*net.UnixConn))
	return s, err
}

// detach closes a connection, and gives its socket, which does not block; -1 after an error.
func detach(conn interface {
	syscall.Conn
	io.Closer
}) (socket int, err error) {
	defer conn.Close()
	socket = -1
	raw, err := conn.SyscallConn()
	if err != nil {
		return socket, err
	}
	var refused error
	err = raw.Control(func(fd uintptr) { socket, refused = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) })
	return socket, cmp.Or(err, refused)
}

func (s *source) close() {
	s.reading.Lock()
	defer s.reading.Unlock()
	s.end(nil)
}

// end closes the socket, and passes on why. Under reading.
func (s *source) end(why error) {
	if s.fd < 0 {
		return
	}
	_ = unix.Close(s.fd)
	s.fd = -1
	if why != nil {
		s.failed <- why
	}
}

// look reads what is there. The loop's.
func (s *source) look() {
	if !s.reading.TryLock() {
		return
	}
	s.read()
	if s.fd >= 0 && len(s.buf) == cap(s.buf) {
		go s.readLong()
		return
	}
	s.reading.Unlock()
}

// readLong reads until the buffer's usual size is enough again. It unlocks reading.
func (s *source) readLong() {
	defer s.reading.Unlock()
	for s.fd >= 0 && len(s.buf) >= sourceBuffer && s.effects.admit() {
		s.buf = slices.Grow(s.buf, sourceBuffer)
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(s.fd), Events: unix.POLLIN}}, sourcePatience) // read has the error
		s.read()
	}
	if len(s.buf) < sourceBuffer {
		s.buf = append(make([]byte, 0, sourceBuffer), s.buf...)
	} else {
		s.end(nil)
	}
}

// read reads once, and passes on what is whole. Under reading.
func (s *source) read() {
	if s.fd < 0 {
		return
	}
	switch n, err := unix.Read(s.fd, s.buf[len(s.buf):cap(s.buf)]); {
	case n > 0:
		s.buf = s.buf[:len(s.buf)+n]
	case err != unix.EAGAIN && err != unix.EINTR:
		s.end(fmt.Errorf("receive the replication stream of redis-server: %w", cmp.Or(err, io.EOF)))
		return
	}
	whole, err := s.cuts.whole(s.buf)
	if err != nil {
		s.end(err)
	}
	if whole == 0 {
		return
	}
	s.effects.put(s.buf[:whole])
	s.buf, s.cuts.read = append(s.buf[:0], s.buf[whole:]...), s.cuts.read-whole
	if s.cuts.asked { // WAIT, whose own answer waits until all this is decided
		s.cuts.asked = false
		ack := appendCommand(nil, "REPLCONF", "ACK", strconv.FormatUint(s.effects.received.Load(), 10))
		if n, err := unix.Write(s.fd, ack); n < len(ack) {
			s.end(fmt.Errorf("redis-server takes no acknowledgement: %w", cmp.Or(err, io.ErrShortWrite)))
		}
	}
}

// stream finds where a replication stream can be cut.
type stream struct {
	read        int  // so many bytes of the buffer were looked at
	transaction bool // between MULTI and EXEC
	asked       bool // an acknowledgement was asked for
}

var errStream = errors.New("the replication stream of redis-server is not understood: is it a version that was never tried?")

// whole returns how many bytes at the beginning of b are whole commands outside a transaction.
func (s *stream) whole(b []byte) (whole int, err error) {
	for s.read < len(b) {
		length, name, err := commandLength(b[s.read:])
		if err != nil {
			return 0, err
		}
		if length == 0 {
			break
		}
		switch string(name) {
		case "MULTI":
			s.transaction = true
		case "EXEC":
			s.transaction = false
		case "REPLCONF":
			s.asked = true
		}
		s.read += length
		if !s.transaction {
			whole = s.read
		}
	}
	return whole, nil
}

// commandLength returns the length and the name of the command that b begins with; 0: it is not
// complete.
func commandLength(b []byte) (length int, name []byte, err error) {
	words, at, err := number(b, 0, '*')
	if at == 0 || err != nil {
		return 0, nil, err
	}
	for i := range words {
		size, begin, err := number(b, at, '$')
		if begin == 0 || err != nil {
			return 0, nil, err
		}
		at = begin + size + 2
		if at > len(b) {
			return 0, nil, nil
		}
		if i == 0 {
			name = b[begin : begin+size]
		}
	}
	return at, name, nil
}

// number reads a line like $12 at the position, and returns the one behind it; 0: it is not
// complete.
func number(b []byte, at int, kind byte) (n, next int, err error) {
	if at >= len(b) {
		return 0, 0, nil
	}
	if b[at] != kind {
		return 0, 0, errStream
	}
	for at++; at < len(b); at++ {
		switch c := b[at]; {
		case c >= '0' && c <= '9':
			n = n*10 + int(c-'0')
		case c == '\r':
			if at+2 > len(b) {
				return 0, 0, nil
			}
			return n, at + 2, nil
		default:
			return 0, 0, errStream
		}
	}
	return 0, 0, nil
}
