package replica

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"exchange/internal/testnet"
)

// The loop's sleep is longer than the test, so only a WRITE can end it. The WRITE arrives either
// just before the sleep or during it. Garbage collection is off, because the sleeping thread keeps
// its processor and would block a collection.
func TestAWriteEndsTheSleep(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	for provider, want := range map[string]waking{"tcp": wakingByNotice, "shm": wakingByBell} {
		t.Run(provider, func(t *testing.T) {
			if err := CanRun(provider); err != nil {
				t.Skip(err)
			}
			cfg := Config{Cluster: "test", Dir: t.TempDir(), Provider: Provider{Name: provider}}
			for id := 1; id <= 2; id++ {
				cfg.Members = append(cfg.Members, Member{ID: id, Replication: testnet.Address(t, "127.0.0.1")})
			}
			sleeper, writer := ringsAlone(t, cfg, 1), ringsAlone(t, cfg, 2)
			if sleeper.rings.waking != want {
				t.Fatalf("waking %d, want %d", sleeper.rings.waking, want)
			}
			l := writer.rings.links[1]
			for limit := time.Now().Add(time.Minute); !l.ready() || sleeper.rings.links[2].pair.Access() == 0; {
				time.Sleep(time.Millisecond)
				if time.Now().After(limit) {
					t.Fatal("the pair is not connected")
				}
				sleeper.rings.tend()
			}
			const rounds = 200
			var seen atomic.Uint64
			done := make(chan struct{})
			defer func() {
				sleeper.r.Stop()
				<-done
			}()
			go func() {
				defer close(done)
				runtime.LockOSThread() // the thread ends with the goroutine
				_ = unix.PthreadSigmask(unix.SIG_BLOCK, &noPreemption, nil)
				// A nonzero own.end makes the follower expect a WRITE, as if it had sent the leader
				// a command that is not committed yet.
				for sleeper.own.end = 8; ; {
					sleeper.beginTurn()
					seen.Store(sleeper.rings.control(2, wordPushed))
					if seen.Load()%2 == 0 {
						time.Sleep(100 * time.Microsecond) // lets the next WRITE arrive before the sleep begins
					}
					sleeper.r.park.Prepare()
					if sleeper.r.Stopping() {
						return
					}
					sleeper.sleep(time.Hour)
				}
			}()
			for round := uint64(1); round <= rounds; round++ {
				writer.rings.complete()
				if !writer.rings.postWords(l, controlAt(2, wordPushed), round) {
					t.Fatal("no WRITE was posted")
				}
				for limit := time.Now().Add(time.Minute); seen.Load() != round; writer.rings.complete() {
					time.Sleep(time.Microsecond)
					if time.Now().After(limit) {
						t.Fatalf("WRITE %d has not ended the sleep", round)
					}
				}
			}
		})
	}
}

// noPreemption contains SIGURG, the signal with which the Go runtime would interrupt a long sleep.
var noPreemption = func() (set unix.Sigset_t) {
	set.Val[0] = 1 << (unix.SIGURG - 1)
	return set
}()

// ringsAlone creates a replica that runs no consensus, and opens the ring buffers through which
// members pass commands to the leader.
func ringsAlone(t *testing.T, cfg Config, id int) *Streams {
	cfg.ID = id
	r := newReplica(cfg, new(relay))
	r.members.connected = &Membership{Members: cfg.Members}
	var err error
	r.provider, err = OpenProvider(&cfg, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.provider.Close() })
	r.streams.rings, err = openRings(r)
	if err != nil {
		t.Fatal(err)
	}
	return &r.streams
}
