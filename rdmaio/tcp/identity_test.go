package tcp

import (
	"net"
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

// An owner of release 1.5.0 would end its own connection at the response tellWord. A much older
// owner takes the cluster id for a hello, and refuses it.
func TestAnOlderOwnerIsRefused(t *testing.T) {
	for clusterID, verdict := range map[string]byte{"": welcome, "0123456789abcdef": refused} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				if _, err := readHello(conn); err == nil {
					older := (&answer{verdict: verdict, current: true, incarnation: 1, size: 64}).encode()
					older[3] = 0
					_, _ = conn.Write(older)
				}
				conn.Close()
			}
		}()
		var told, older atomic.Bool
		w := makeSide(t, Config{
			Cluster: "test", Local: 1, Incarnation: 1, Listen: "127.0.0.1:0", Unreachable: testTimeout,
			Peers: map[rdmaio.NodeID]string{2: l.Addr().String()}, ClusterID: func() string { return clusterID },
			Older: func(peer rdmaio.NodeID) { older.Store(peer == 2) },
			Notice: func(_ rdmaio.NodeID, what string) {
				if strings.Contains(what, "upgrade all replicas to 2.0.0") {
					told.Store(true)
				}
			},
		})
		until(t, "the refusal is reported", func() bool { return !w.ready(2) && told.Load() && older.Load() })
	}
}
