package ring

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"

	"exchange/internal/ringlink"
)

var _ net.Conn = (*Conn)(nil)

// replicaSide is the other end of a connection.
type replicaSide struct {
	*ringlink.Link
	socket net.Conn
	bell   chan struct{}
}

func connect(t *testing.T) (*Conn, *replicaSide) {
	t.Helper()
	path := ringlink.Path(t.TempDir(), 2, ringlink.FIX)
	l, err := ringlink.Listen(path, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	r, accepted := &replicaSide{bell: make(chan struct{}, 1)}, make(chan error)
	go func() {
		var err error
		r.socket, err = l.Accept()
		if err == nil {
			r.Link, err = r.socket.(*ringlink.Socket).Handshake(1)
		}
		accepted <- err
	}()
	c, err := Dial(t.Context(), path)
	if err = errors.Join(err, <-accepted); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Close()
		r.socket.Close()
	})
	go r.AwaitEnd(func() {
		select {
		case r.bell <- struct{}{}:
		default:
		}
	})
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	return c, r
}

// echo never polls, so each of its waits needs a bell.
func (r *replicaSide) echo() {
	b := make([]byte, 1000)
	for {
		n, err := r.Read(b)
		for rest := b[:n]; len(rest) > 0 && err == nil; {
			var written int
			written, err = r.Write(rest, true)
			rest = rest[written:]
			if len(rest) > 0 && err == nil {
				<-r.bell
			}
		}
		if err != nil {
			return
		}
		if n == 0 && r.Watch().AskForBell() {
			<-r.bell
		}
	}
}

func TestMoreThanARingHoldsComesBackWhole(t *testing.T) {
	c, r := connect(t)
	go r.echo()
	sent := make([]byte, 8<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	go func() { _, _ = c.Write(sent) }()
	got := make([]byte, len(sent))
	if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("other bytes came back: %v", err)
	}
}

func TestPollingAllocatesNothing(t *testing.T) {
	c, r := connect(t)
	order, b := []byte("an order"), make([]byte, 100)
	allocations := testing.AllocsPerRun(10_000, func() {
		_, _ = c.TryWrite(order)
		n, _ := r.Read(b)
		_, _ = r.Write(b[:n], true)
		if n, err := c.TryRead(b); n != len(order) || err != nil {
			t.Fatalf("read %d bytes: %v", n, err)
		}
		if n, err := c.TryRead(b); n != 0 || err != nil || c.Leader() != 1 {
			t.Fatalf("read %d bytes from an empty ring: %v", n, err)
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func TestTheEndComesAfterAllThatTheReplicaWrote(t *testing.T) {
	c, r := connect(t)
	_, _ = r.Write([]byte("last words"), true)
	r.socket.Close()
	if got, err := io.ReadAll(c); string(got) != "last words" || err != nil {
		t.Errorf("read %q: %v", got, err)
	}
	if _, err := c.Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("a write after the end gives %v", err)
	}
}

func TestAWriterThatWaitsLearnsOfTheEnd(t *testing.T) {
	c, r := connect(t)
	go func() {
		for !r.Watch().Ready() {
			runtime.Gosched()
		}
		r.socket.Close()
	}()
	if _, err := c.Write(make([]byte, 1<<20)); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("got %v", err)
	}
}

func TestADeadlineAndCloseEndCallsThatWait(t *testing.T) {
	for want, end := range map[error]func(*Conn){
		os.ErrDeadlineExceeded: func(c *Conn) { _ = c.SetDeadline(time.Now().Add(time.Millisecond)) },
		net.ErrClosed:          func(c *Conn) { c.Close() },
	} {
		c, r := connect(t)
		results := make(chan error)
		go func() {
			_, err := c.Read(make([]byte, 1))
			results <- err
		}()
		go func() {
			_, err := c.Write(make([]byte, 1<<20))
			results <- err
		}()
		for !r.Watch().Ready() {
			runtime.Gosched()
		}
		if n, err := c.TryWrite(nil); n != 0 || err != nil {
			t.Errorf("TryWrite beside a Write that waits gives %d, %v", n, err)
		}
		end(c)
		for range 2 {
			err := <-results
			failure, is := err.(net.Error)
			if !errors.Is(err, want) || !is || failure.Timeout() != (want == os.ErrDeadlineExceeded) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		c.Close()
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
			t.Errorf("a read after Close gives %v", err)
		}
	}
}

func TestCloseAcknowledgesOnlyWhatWasRead(t *testing.T) {
	for read, want := range map[int]bool{0: false, 3: false, 8: true} {
		c, r := connect(t)
		_, _ = r.Write([]byte("a report"), true)
		_, _ = io.ReadFull(c, make([]byte, read))
		c.Close()
		if r.Acknowledged() != want || c.Leader() != 0 {
			t.Errorf("after %d bytes: acknowledged %v, leader %d", read, r.Acknowledged(), c.Leader())
		}
	}
}
