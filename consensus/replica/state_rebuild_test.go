package replica

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"

	"exchange/testnet"
)

// heldRelay is the test application relay, changed so that a test can block a copy of its state.
// Once the field armed is set, the next copy blocks until the test lets it continue.
type heldRelay struct {
	relay
	armed   atomic.Bool
	damaged atomic.Bool
	copying chan bool // reports a blocked copy; true if that copy is rebuilt from the journal
	goOn    chan struct{}
}

func (a *heldRelay) State(string) (State, error) {
	return &heldCopy{relayCopy{&a.relay, a.state}, a}, nil
}

func (a *heldRelay) hold(rebuilt bool) {
	if a.armed.CompareAndSwap(true, false) {
		a.copying <- rebuilt
		<-a.goOn
	}
}

type heldCopy struct {
	relayCopy
	app *heldRelay
}

func (c *heldCopy) Copy() error {
	c.app.hold(false)
	return nil
}
func (c *heldCopy) Rebuild() Rebuilt { return &rebuiltRelay{of: c} }

type rebuiltRelay struct {
	relayCopy
	of *heldCopy
}

func (b *rebuiltRelay) Copy() error {
	if b.of.app.damaged.Load() || b.state != b.of.state {
		return errors.New("the journal leads elsewhere")
	}
	b.of.app.hold(true)
	return nil
}

// The replica continues to apply its clients' commands while a copy of its state is blocked. That
// holds both for a snapshot and for a copy for another replica. If the state cannot be rebuilt from
// the journal, a snapshot is still saved.
func TestCopiesDoNotPauseClients(t *testing.T) {
	app := &heldRelay{relay: relay{id: 1, fail: func(err error) { t.Error(err) }}, copying: make(chan bool), goOn: make(chan struct{})}
	var failures atomic.Int32
	r, err := Open(Config{Cluster: "held", ID: 1, Members: []Member{{ID: 1, Replication: testnet.Address(t, "127.0.0.1")}},
		Dir: t.TempDir(), Journal: t.TempDir(), Provider: Provider{Name: "tcp"}, SnapshotFailed: func(error) { failures.Add(1) }}, app)
	if err != nil {
		t.Fatal(err)
	}
	app.r = r
	go func() { _ = r.Run() }()
	defer func() {
		close(app.goOn)
		r.Stop()
		<-r.Stopped()
	}()
	wait := (&trio{t: t}).wait
	settled := func() (is bool) {
		r.Do(func() { is = app.settled() })
		return is
	}
	send := func() {
		wait("the stream is open", settled)
		r.Do(func() { app.due = 100 })
		wait("100 records are applied", settled)
	}
	snapshot := func() { r.storage.due.Store(true) }
	transfer := func() {
		wait("a state is given", func() bool {
			state, err := r.Answer("/v1/state?urgent=1")
			if err == nil {
				_, err = state.WriteTo(io.Discard)
			}
			return err == nil
		})
	}
	for _, begin := range []func(){snapshot, snapshot, transfer} {
		send()
		app.armed.Store(true)
		done := make(chan struct{})
		go func() {
			defer close(done)
			begin()
		}()
		if rebuilt := <-app.copying; !rebuilt {
			t.Fatal("nothing is applied while the state is copied")
		}
		send()
		app.goOn <- struct{}{}
		<-done
		wait("the copy is done", func() bool { return !r.storage.due.Load() })
	}
	app.damaged.Store(true)
	snapshot()
	wait("a snapshot of the own state", func() bool { return r.storage.journal.Snapshots()[0].At.Index == r.Status().Applied })
	if n := failures.Load(); n != 1 {
		t.Errorf("%d failures were reported", n)
	}
}
