package tcp

import (
	"testing"
	"time"

	"exchange/internal/rdmaiotest"
	"exchange/internal/testnet"
	"exchange/rdmaio"
)

// freeAddresses returns unused loopback addresses for the processes 1 to n.
func freeAddresses(t testing.TB, n rdmaio.NodeID) map[rdmaio.NodeID]string {
	t.Helper()
	all := map[rdmaio.NodeID]string{}
	for id := rdmaio.NodeID(1); id <= n; id++ {
		all[id] = testnet.Address(t, "127.0.0.1")
	}
	return all
}

func open(t testing.TB, c Config) *Provider {
	t.Helper()
	p, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p
}

// TestContract runs the contract suite on several Providers in this process, each with its own
// address.
func TestContract(t *testing.T) {
	rdmaiotest.Run(t, fabricOf(func(t testing.TB, c Config) rdmaio.Provider { return open(t, c) }))
}

// fabricOf describes three Providers that the given function opens.
func fabricOf(open func(testing.TB, Config) rdmaio.Provider) func(testing.TB) *rdmaiotest.Fabric {
	return func(t testing.TB) *rdmaiotest.Fabric {
		addresses := freeAddresses(t, 3)
		return &rdmaiotest.Fabric{
			Start: func(t testing.TB, id rdmaio.NodeID, incarnation uint64) rdmaio.Provider {
				return open(t, Config{Cluster: "test", Local: id, Incarnation: incarnation, Listen: addresses[id], Peers: addresses, Unreachable: 5 * time.Second})
			},
			Kill: func(p rdmaio.Provider) { p.Close() },
			// Sleeping lets the Go runtime poll the network. Goroutines that spin on all processors
			// would delay that.
			Advance:    func() { time.Sleep(10 * time.Microsecond) },
			Patience:   200_000,
			Settle:     200,
			Concurrent: true,
			Slowness:   20,
			Addresses:  addresses,
		}
	}
}
