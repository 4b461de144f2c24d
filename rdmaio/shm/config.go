package shm

import "exchange/rdmaio"

// Config identifies this process and its cluster.
type Config struct {
	// Dir is the cluster's directory, which must exist. All processes of a cluster must name the
	// same directory, by any path, and each cluster needs its own. Nothing is written to it.
	Dir string
	// Local is this process's id.
	Local rdmaio.NodeID
	// Peers lists the ids of the other processes. It may include Local.
	Peers []rdmaio.NodeID
	// Incarnation must be higher than that of every earlier process with this id.
	Incarnation uint64
	// Window is the number of bytes of a region that are writable for a peer at one time: see the
	// package comment. It applies to regions that are longer than Window and have no huge pages. If
	// Window is 0, regions longer than WholeRegion get a window of 1 MiB, and shorter
	// regions get none.
	Window int
	// Watch, if not nil, is notified as soon as a peer dies, without waiting until the Provider is
	// polled.
	Watch Watch
	// Notice, if not nil, receives the reason why a running peer cannot be reached. It is not
	// called again while the reason stays the same. Background goroutines call it.
	Notice func(peer rdmaio.NodeID, what string)
}

// Watch receives immediate notice of peers' deaths. Its methods are called on a dedicated thread
// for each peer, which only waits for that peer to die. See "Death" in the package comment.
type Watch interface {
	// Begin is called when the thread starts. It may raise the thread's priority.
	Begin()
	// Died is called when the peer's shared status page shows that the peer is dead. The event
	// PeerDown follows when the Provider is polled.
	Died(peer rdmaio.NodeID)
}

// These constants are the transport's limits.
const (
	// sendQueueDepth is the number of slots in a pair's send queue. Most requests finish within
	// PostSend. Only unsignaled requests, and requests that have to wait, keep a slot after that.
	sendQueueDepth = 256
	// maxRegion is the maximum size of a region, in bytes.
	maxRegion = 64 << 30
	// WholeRegion is the size in bytes up to which a region is, by default, writable as a whole.
	// See Config.Window.
	WholeRegion = 5 << 20
	// defaultWindow is the default of Config.Window: how many bytes of a region are writable for a
	// peer at one time. It applies to a region that is longer than WholeRegion and has no huge
	// pages.
	defaultWindow = 1 << 20

	maxInbound = 2 * rdmaio.MaxNodes // the most connections that the listener serves at once
)
