package tcp

import (
	"strings"
	"sync/atomic"
	"testing"

	"exchange/rdmaio"
)

// TestIDsOfClusters checks that a process of another cluster cannot displace a member, even with
// the same cluster name and a higher incarnation. A process that does not know its cluster's id yet
// must be accepted.
func TestIDsOfClusters(t *testing.T) {
	at := freeAddresses(t, 3)
	peers := map[rdmaio.NodeID]string{1: at[1], 2: at[2]}
	var said atomic.Pointer[string]
	open := func(local rdmaio.NodeID, listen, id string, incarnation uint64) *side {
		return makeSide(t, Config{
			Cluster: "test", ClusterID: func() string { return id }, Local: local, Incarnation: incarnation, Listen: listen, Peers: peers,
			Notice: func(_ rdmaio.NodeID, what string) {
				if id == "bb" {
					said.Store(&what)
				}
			},
		})
	}
	owner := open(2, at[2], "aa", 1)
	stranger := open(1, at[3], "bb", 9)
	until(t, "the stranger is told why", func() bool {
		return said.Load() != nil && strings.Contains(*said.Load(), `the cluster with the id aa, not to "bb"`)
	})
	member := open(1, at[1], "", 1)
	until(t, "the member is connected", func() bool { return member.ready(2) && owner.ready(1) })
	if stranger.ready(2) {
		t.Error("the stranger is connected")
	}
}
