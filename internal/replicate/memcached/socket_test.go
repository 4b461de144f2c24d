package memcached

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// detachedSocket returns a client's socket that has just polled, and the client's end.
func detachedSocket(t *testing.T) (*socket, net.Conn) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	var ends [2]net.Conn
	for i, fd := range fds {
		file := os.NewFile(uintptr(fd), "")
		ends[i], err = net.FileConn(file)
		file.Close()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { ends[i].Close() })
	}
	s := newSocket(ends[0], busySessions(1))
	s.idles = true
	t.Cleanup(s.close)
	if s.readNow(make([]byte, 1)) != 0 || s.attached != nil {
		t.Fatal("the socket is not detached")
	}
	return s, ends[1]
}

// The write is larger than the socket's buffer, so it sleeps while the reads try to poll.
func TestSocketDeliversEachByteOnce(t *testing.T) {
	s, peer := detachedSocket(t)
	want := bytes.Repeat([]byte("1234567"), 300_000)
	go func() {
		_, _ = s.Write(want)
		_ = s.closeWrite()
	}()
	go func() {
		_, _ = io.Copy(peer, peer)
		peer.Close()
	}()
	var got []byte
	part := make([]byte, 1000)
	var err error
	for err == nil {
		n := s.readNow(part)
		got = append(got, part[:n]...)
		n, err = s.Read(part)
		got = append(got, part[:n]...)
	}
	if !bytes.Equal(got, want) || err != io.EOF {
		t.Errorf("%d of %d bytes, %v", len(got), len(want), err)
	}
}

func TestAPollKeepsTheDeadline(t *testing.T) {
	s, peer := detachedSocket(t)
	_, _ = io.WriteString(peer, "ab")
	s.setReadDeadline(time.Unix(1, 0))
	b := make([]byte, 1)
	s.readNow(b)
	if _, err := s.Read(b); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("after the deadline: %v", err)
	}
	s.setReadDeadline(time.Time{})
	if s.readNow(b) != 1 || b[0] != 'a' {
		t.Errorf("without a deadline: %q", b)
	}
}

// A client that does not read keeps no other session from polling, and close ends its session.
func TestCloseEndsASleepingWrite(t *testing.T) {
	s, peer := detachedSocket(t)
	ended := make(chan error)
	go func() {
		_, err := s.Write(make([]byte, 32<<20))
		ended <- err
	}()
	for s.reads.busy.Load() != 0 {
		time.Sleep(time.Millisecond)
	}
	s.close()
	if err := <-ended; err == nil {
		t.Error("the write has succeeded")
	}
	if _, err := io.Copy(io.Discard, peer); err != nil {
		t.Error(err)
	}
}
