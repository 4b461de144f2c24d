//go:build linux && (amd64 || arm64)

package shm

import (
	"testing"
	"time"

	"exchange/internal/rdmaiotest"
	"exchange/rdmaio"
)

// TestContract runs the contract suite on several Providers in this process. Fencing works between
// them in the same way as between separate processes.
func TestContract(t *testing.T) { runContract(t, 0, 1) }

func runContract(t *testing.T, window, slowness int) {
	rdmaiotest.Run(t, func(t testing.TB) *rdmaiotest.Fabric {
		dir := t.TempDir()
		return &rdmaiotest.Fabric{
			Start: func(t testing.TB, id rdmaio.NodeID, incarnation uint64) rdmaio.Provider {
				p, err := Open(Config{Dir: dir, Local: id, Peers: []rdmaio.NodeID{1, 2, 3}, Incarnation: incarnation, Window: window})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { p.Close() })
				return p
			},
			Kill:       func(p rdmaio.Provider) { p.Close() },
			Advance:    func() { time.Sleep(50 * time.Microsecond) },
			Patience:   100_000,
			Settle:     100,
			Concurrent: true,
			Slowness:   slowness,
		}
	})
}
