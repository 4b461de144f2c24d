package eventloop

import (
	"io"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
)

// echo is an Adapter that sends its input back.
type echo struct {
	out    []byte
	closed bool
}

func (e *echo) Room() int { return readAtOnce }
func (e *echo) Receive(b []byte) int {
	e.out = append(e.out, b...)
	return len(b)
}
func (e *echo) Follow() bool             { return false }
func (e *echo) SilenceLimit() int64      { return 0 }
func (e *echo) WantsResend() bool        { return false }
func (e *echo) Behind() bool             { return false }
func (e *echo) ClockStepped(int64)       {}
func (e *echo) Tick()                    {}
func (e *echo) Hangup(error)             { e.closed = true }
func (e *echo) Commands() []book.Command { return nil }
func (e *echo) Bytes() []byte            { return e.out }
func (e *echo) Sent(n int)               { e.out = e.out[n:] }
func (e *echo) Active() bool             { return true }
func (e *echo) Closed() (bool, string)   { return e.closed, "" }
func (e *echo) Over() bool               { return e.closed }

type nobody struct{}

func (nobody) Stamp(*book.Command)  {}
func (nobody) LoggedOn()            {}
func (nobody) Closed(string, error) {}
func (nobody) Ended()               {}

// A loop that has no timer to end its sleep is woken for each byte, whenever that comes.
func TestNoWakeUpIsLost(t *testing.T) {
	for name, processors := range map[string]int{"replica's loop": 2, "threads": 8} {
		t.Run(name, func(t *testing.T) {
			echoBytes(t, connectEcho(t, runGroup(t, processors, true)), 1000)
		})
	}
}

// The clock advances by 1 ns in each turn, so polling for spinFor would take 200,000 turns.
func TestAParkedEventLoopSleepsAtOnce(t *testing.T) {
	var turns atomic.Int64
	g := NewGroup(Config{
		Processors: 8, Parks: true, InboxCommands: 8, TickEvery: 1000 * time.Hour, WriteTimeout: 1000 * time.Hour,
		Wake: func() {}, Monotonic: func() int64 { return turns.Add(1) },
	})
	if err := g.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	const requests = 100
	client := connectEcho(t, g)
	for range requests {
		echoBytes(t, client, 1)
		time.Sleep(time.Millisecond)
	}
	if n := turns.Load(); n > 50*requests {
		t.Errorf("the event loops took %d turns for %d requests", n, requests)
	}
}

// runGroup opens a group whose timers never run, and turns the replica's loop until the test ends.
func runGroup(t *testing.T, processors int, sleeps bool) *Group {
	start, awake, stop, stopped := time.Now(), make(chan struct{}, 1), make(chan struct{}), make(chan struct{})
	g := NewGroup(Config{
		Processors: processors, InboxCommands: 8, TickEvery: 1000 * time.Hour, WriteTimeout: 1000 * time.Hour,
		Wake:      wakeThrough(awake),
		Monotonic: func() int64 { return int64(time.Since(start)) * 100 }, // threads hardly spin
	})
	if err := g.Open(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(stopped)
		for {
			g.Poll(g.cfg.Monotonic())
			if !sleeps || !g.Rest() {
				runtime.Gosched()
				g.cfg.Wake()
			}
			select {
			case <-awake:
			case <-stop:
				return
			}
		}
	}()
	t.Cleanup(func() {
		close(stop)
		<-stopped
		g.Close()
	})
	return g
}

// echoBytes sends bytes one at a time, and waits for each to come back.
func echoBytes(t *testing.T, client net.Conn, count int) {
	t.Helper()
	for n, b := 0, make([]byte, 1); n < count; n++ {
		_ = client.SetDeadline(time.Now().Add(time.Minute))
		if _, err := client.Write([]byte{byte(n)}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(client, b); err != nil || b[0] != byte(n) {
			t.Fatalf("byte %d came back as %d: %v", n, b[0], err)
		}
	}
}

func connectEcho(t *testing.T, g *Group) net.Conn {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	var conn *Conn
	g.Connect(accepted, nil, func(c *Conn) (Adapter, Owner) {
		conn = c
		return new(echo), nobody{}
	})
	t.Cleanup(conn.Abandon)
	conn.Start()
	return client
}

// Each Raise is followed by a call, whether the relay sleeps or has just made one.
func TestRelayForgetsNothing(t *testing.T) {
	called := make(chan struct{}, 1)
	r, err := NewRelay(func() { called <- struct{}{} })
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for n := range 1000 {
		r.Raise()
		select {
		case <-called:
		case <-time.After(time.Minute):
			t.Fatalf("no call follows Raise %d", n)
		}
	}
}

func TestASocketKnowsOfAHangUpBehindUnreadInput(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	s := socket{fd: -1}
	s.Conn, err = l.Accept()
	if err == nil {
		err = s.detach()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	if _, err := client.Write([]byte("logon")); err != nil || s.hungUp() {
		t.Fatalf("an open connection counts as closed; %v", err)
	}
	for client.Close(); !s.hungUp(); {
		time.Sleep(time.Millisecond)
	}
}
