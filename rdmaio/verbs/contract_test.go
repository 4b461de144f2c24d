//go:build verbs && linux && cgo

package verbs

import (
	"testing"
	"time"

	"exchange/internal/rdmaiotest"
	"exchange/internal/testnet"
	"exchange/rdmaio"
)

// slowness is the value for rdmaiotest.Fabric.Slowness. The default suits emulated processors.
var slowness = 5

// testTimeout is how long requests wait for a peer in tests. It is long because an emulated
// processor may pause for a long time.
const testTimeout = 20 * time.Second

// The contract suite runs on several Providers in this process: with the default settings, with
// AlwaysCycle, and with Batch.

func TestContract(t *testing.T) { runContract(t, func(*Config) {}) }

// TestContractBySlowPath runs the suite with every revocation on the slow path, which destroys the
// queue pair that the peer writes to.
func TestContractBySlowPath(t *testing.T) { runContract(t, func(c *Config) { c.AlwaysCycle = true }) }

// TestContractInBatches runs the suite with Config.Batch, so that Poll posts the requests.
func TestContractInBatches(t *testing.T) { runContract(t, func(c *Config) { c.Batch = true }) }

func runContract(t *testing.T, choose func(*Config)) {
	rdmaiotest.Run(t, func(t testing.TB) *rdmaiotest.Fabric { return newFabric(t, choose) })
}

func newFabric(t testing.TB, choose func(*Config)) *rdmaiotest.Fabric {
	addresses := freeAddresses(t, 3)
	return &rdmaiotest.Fabric{
		Start: func(t testing.TB, id rdmaio.NodeID, incarnation uint64) rdmaio.Provider {
			cfg := Config{Cluster: t.Name(), Local: id, Incarnation: incarnation, Listen: addresses[id], Peers: addresses, UnreachableAfter: testTimeout}
			choose(&cfg)
			p, err := Open(cfg)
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
		Addresses:  addresses,
	}
}

// freeAddresses returns unused loopback addresses for the processes 1 to count.
func freeAddresses(t testing.TB, count rdmaio.NodeID) map[rdmaio.NodeID]string {
	t.Helper()
	addresses := map[rdmaio.NodeID]string{}
	for id := rdmaio.NodeID(1); id <= count; id++ {
		addresses[id] = testnet.Address(t, "127.0.0.1")
	}
	return addresses
}
