package replica

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"

	"exchange/internal/testnet"
)

// heldRelay is the test application relay, changed so that a test can block a copy of its state.
// Once the field armed is set, the next copy blocks until the test lets it continue.
type heldRelay struct {
	relay
	armed   atomic.Bool
	damaged atomic.Bool
	copying chan bool // reports a blocked copy; true if that copy is rebuilt from the journal
	goOn    chan struct{}
	// overtaken is the argument of the last call of HurryWhen.
	overtaken func() bool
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
func (c *heldCopy) CopyUnless(func() bool) bool { return c.Copy() == nil }
func (c *heldCopy) Trim()                       {}
func (c *heldCopy) Rebuild() Rebuilt            { return &rebuiltRelay{of: c} }

type rebuiltRelay struct {
	relayCopy
	of *heldCopy
}

func (b *rebuiltRelay) HurryWhen(overtaken func() bool) { b.of.app.overtaken = overtaken }

func (b *rebuiltRelay) Copy() error {
	if b.of.app.damaged.Load() || b.state != b.of.state {
		return errors.New("the journal leads elsewhere")
	}
	b.of.app.hold(true)
	return nil
}

// runHeldRelay runs a cluster of one replica until the test ends.
func runHeldRelay(t *testing.T, cfg Config) *heldRelay {
	app := &heldRelay{relay: relay{id: 1, fail: func(err error) { t.Error(err) }},
		copying: make(chan bool), goOn: make(chan struct{})}
	cfg.Cluster, cfg.ID, cfg.Members = "held", 1, []Member{{ID: 1, Replication: testnet.Address(t, "127.0.0.1")}}
	cfg.Dir, cfg.Journal, cfg.Provider = t.TempDir(), t.TempDir(), Provider{Name: "tcp"}
	r, err := Open(cfg, app)
	if err != nil {
		t.Fatal(err)
	}
	app.r = r
	keepAskingToFound(r)
	go func() { _ = r.Run() }()
	t.Cleanup(func() {
		close(app.goOn)
		r.Stop()
		<-r.Stopped()
	})
	return app
}

// send sends records, and waits until they are applied and on disk.
func (a *heldRelay) send(t *testing.T, records int) {
	wait := (&trio{t: t}).wait
	settled := func() (is bool) {
		a.r.Do(func() { is = a.settled() && a.r.storage.journal.Stored() >= a.r.applied.Index })
		return is
	}
	wait("the stream is open", settled)
	a.r.Do(func() { a.due = records })
	wait("the records are applied", settled)
}

// A second state is built with pauses, until the journal has grown by a whole snapshot interval
// since the build began.
func TestARebuildHurriesWhenTheJournalOvertakesIt(t *testing.T) {
	for about, cfg := range map[string]Config{"bytes": {SnapshotBytes: 4 << 10}, "entries": {SnapshotEntries: 20}} {
		t.Run(about, func(t *testing.T) {
			app := runHeldRelay(t, cfg)
			interval := func() {
				for range 20 {
					app.send(t, 10)
				}
			}
			app.send(t, 1)
			app.armed.Store(true)
			app.r.storage.due.Store(true)
			<-app.copying
			if app.overtaken == nil {
				t.Fatal("the second state cannot learn that it must hurry")
			}
			app.send(t, 1)
			if app.overtaken() {
				t.Error("the second state hurries after one entry")
			}
			interval()
			if !app.overtaken() {
				t.Error("the second state still pauses, although the next snapshot is due")
			}
		})
	}
}

// The replica continues to apply its clients' commands while a copy of its state is blocked. That
// holds both for a snapshot and for a copy for another replica. If the state cannot be rebuilt from
// the journal, a snapshot is still saved.
func TestCopiesDoNotPauseClients(t *testing.T) {
	var failures atomic.Int32
	app := runHeldRelay(t, Config{SnapshotFailed: func(error) { failures.Add(1) }})
	r, wait := app.r, (&trio{t: t}).wait
	send := func() { app.send(t, 100) }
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
