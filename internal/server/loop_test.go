package server

import (
	"net"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/testnet"
)

// testLoop replaces the replica's main loop in tests that run its iterations themselves. The method
// Do queues a function, and the method serve runs it.
type testLoop struct {
	*replica.Replica // nil: only the methods that testLoop defines may be called
	requests         chan func()
	stopping         atomic.Bool
	stopped          chan struct{}
}

func newTestLoop() *testLoop {
	return &testLoop{requests: make(chan func(), 64), stopped: make(chan struct{})}
}

func (l *testLoop) Wake()          {}
func (l *testLoop) Stopping() bool { return l.stopping.Load() }

func (l *testLoop) Do(f func()) bool {
	done := make(chan struct{})
	select {
	case l.requests <- func() {
		f()
		close(done)
	}:
	case <-l.stopped:
		return false
	}
	select {
	case <-done:
		return true
	case <-l.stopped:
		return false
	}
}

// serve runs one function that Do has queued, if there is one.
func (l *testLoop) serve() {
	select {
	case f := <-l.requests:
		f()
	default:
	}
}

// serveOUCH starts a replica with an OUCH port and a loop that commits each entry at once. It
// returns the replica and a connection to that port.
func serveOUCH(t *testing.T, cfg *config.Config) (*Replica, net.Conn) {
	t.Helper()
	cfg.Members[0].FIX, cfg.Members[0].OUCH = "127.0.0.1:0", testnet.Address(t, "127.0.0.1")
	cfg.Gateway.Serve = logon.ServeLeader // The test's loop has no streams.
	r, on := bareReplica(cfg), newTestLoop()
	r.loop = on
	if err := r.entry.Listen(); err != nil {
		t.Fatal(err)
	}
	for _, c := range opening(r.cfg, r.market) {
		r.outbox.Take(r.market.Apply(&c, nil))
	}
	r.followLogons()
	r.Lead()
	r.entry.Serve()
	go func() {
		defer close(on.stopped)
		for !on.Stopping() {
			on.serve()
			if payload := r.Propose(monotonic(), nil, 1<<16); len(payload) > 0 {
				r.Apply(payload)
			}
			r.outbox.Flush(r.entry.Answer)
			r.entry.Poll(monotonic())
			r.leader.Tend(monotonic())
			time.Sleep(50 * time.Microsecond)
		}
	}()
	t.Cleanup(func() {
		on.stopping.Store(true)
		<-on.stopped
		r.entry.Close()
	})
	// Until the replica leads, the port refuses connections. On macOS, it accepts and closes them.
	for serving, end := false, time.Now().Add(time.Minute); !serving && time.Now().Before(end); {
		r.do(func() { serving = r.entry.Serving() })
	}
	client, err := net.Dial("tcp", cfg.Members[0].OUCH)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	_ = client.SetDeadline(time.Now().Add(time.Minute))
	return r, client
}

// queue makes a leader queue a command, in the same way as for an operator's request.
func queue(t *testing.T, r *Replica, c book.Command) {
	t.Helper()
	if err := r.leader.Propose(func(*book.Market) ([]book.Command, error) { return []book.Command{c}, nil }); err != nil {
		t.Fatal(err)
	}
}
