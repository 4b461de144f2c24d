package rdmaiotest

import (
	"testing"

	"exchange/rdmaio"
)

// removedPeer checks that a removed peer cannot connect until it is added again. If the transport
// cannot add and remove peers (rdmaio.Directory), it checks only that the peer connects.
func removedPeer(t *testing.T, f *Fabric) {
	first := startHost(t, f, 1, 1, 2)
	hosts := []*host{first}
	d, changes := first.Provider.(rdmaio.Directory)
	if changes {
		d.RemovePeer(2)
		if d.SetPeer(1, f.Addresses[1]) == nil || d.SetPeer(rdmaio.MaxNodes+1, f.Addresses[2]) == nil {
			t.Error("the own id, or one that is too high, becomes a peer")
		}
	}
	second := startHost(t, f, 2, 1, 1)
	hosts = append(hosts, second)
	if changes {
		f.settle(hosts...)
		if first.pairs[2][0].State() == rdmaio.StateReady || second.pairs[1][0].State() == rdmaio.StateReady {
			t.Fatal("a pair with a removed peer is ready")
		}
		check(t, d.SetPeer(2, f.Addresses[2]))
	}
	waitReady(t, f, hosts...)
	first.grant(2, 0, both)
	expect(t, "a WRITE of the peer", second.write(1, 0, 0, "added"), rdmaio.Success)
}
