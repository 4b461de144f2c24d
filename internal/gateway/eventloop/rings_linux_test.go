package eventloop

import (
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"exchange/internal/ringlink"
	"exchange/internal/testnet"
	"exchange/ring"
)

// hangups is an echo that reports why its input has ended.
type hangups struct {
	echo
	why chan error
}

func (h *hangups) Hangup(why error) {
	if !h.closed {
		h.why <- why
	}
	h.closed = true
}

// listenForRings serves each client with an echo. The channel says why their input has ended.
func listenForRings(t *testing.T, g *Group) (path string, ends chan error) {
	t.Helper()
	path, ends = ringlink.Path(t.TempDir(), 1, ringlink.OUCH), make(chan error, 2*maxPolledRings)
	l, err := ringlink.Listen(path, 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			accepted, err := l.Accept()
			if err != nil {
				return
			}
			var conn *Conn
			g.Connect(accepted, nil, func(c *Conn) (Adapter, Owner) {
				conn = c
				return &hangups{why: ends}, nobody{}
			})
			go conn.Start()
		}
	}()
	return path, ends
}

func dialRing(t *testing.T, path string) *ring.Conn {
	t.Helper()
	c, err := ring.Dial(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// More rings than the loop polls take turns, so each is polled at times, and asked to ring at
// others.
func TestNoFrameIsMissed(t *testing.T) {
	for _, processors := range []int{2, 8} {
		for _, sleeps := range []bool{true, false} {
			t.Run("", func(t *testing.T) {
				path, _ := listenForRings(t, runGroup(t, processors, sleeps))
				var clients []net.Conn
				for range maxPolledRings + 3 {
					clients = append(clients, dialRing(t, path))
				}
				for n := range 3 * len(clients) {
					echoBytes(t, clients[n%len(clients)], 3)
				}
			})
		}
	}
}

func TestASocketIsServedBesideARingThatNeverPauses(t *testing.T) {
	g := runGroup(t, 2, false)
	path, _ := listenForRings(t, g)
	busy := dialRing(t, path)
	var flood sync.WaitGroup
	flood.Go(func() { _, _ = io.Copy(io.Discard, busy) })
	flood.Go(func() {
		for err := error(nil); err == nil; {
			_, err = busy.Write([]byte("x"))
		}
	})
	echoBytes(t, connectEcho(t, g), 20)
	busy.Close()
	flood.Wait()
}

// The end of an OUCH session is a receipt only if the client has read everything.
func TestARingEndsInOrderOnlyIfItsOutputWasRead(t *testing.T) {
	path, ends := listenForRings(t, runGroup(t, 2, true))
	for read, want := range map[int]error{2: io.EOF, 1: syscall.ECONNRESET} {
		c := dialRing(t, path)
		_, _ = c.Write([]byte("ab"))
		if _, err := io.ReadFull(c, make([]byte, read)); err != nil {
			t.Fatal(err)
		}
		c.Close()
		if why := <-ends; why != want {
			t.Errorf("after %d of 2 bytes the input ends with %v, want %v", read, why, want)
		}
	}
}

func TestRubbishEndsOnlyItsOwnConnection(t *testing.T) {
	path, ends := listenForRings(t, runGroup(t, 2, true))
	good := dialRing(t, path)
	bad, err := ringlink.Dial(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	defer bad.Socket.Close()
	for i := range bad.Memory() {
		bad.Memory()[i] = []byte{0xff, 0xff, 0, 0x80}[i%4]
	}
	_, _ = bad.Socket.Write([]byte{0})
	if why := <-ends; !errors.Is(why, ringlink.ErrBroken) {
		t.Errorf("the input ends with %v", why)
	}
	testnet.Until(t, bad.HungUp, "the socket of a broken ring stays open")
	echoBytes(t, good, 10)
}

func TestAClientThatReadsLateGetsEverything(t *testing.T) {
	path, _ := listenForRings(t, runGroup(t, 2, true))
	c := dialRing(t, path)
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	const size = 512 << 10
	if _, err := c.Write(make([]byte, size)); err != nil {
		t.Fatal(err)
	}
	if n, err := io.ReadFull(c, make([]byte, size)); err != nil {
		t.Errorf("%d bytes came back: %v", n, err)
	}
}
