package replica

import (
	"context"
	"io"
	"net"
	"sync"

	"exchange/consensus"
	"exchange/internal/names"
)

// forwarded tracks the connections over which this replica forwards clients to the leader. It
// closes them as soon as the leader dies or another replica takes over, so that the clients
// reconnect. The old leader would be too slow: a killed process closes its connections only after
// the kernel has freed its memory, and a stopped process never closes them.
//
// A replica that does not lead refuses forwarded clients, so a client is never forwarded in a
// circle.
type forwarded struct {
	mu  sync.Mutex
	all map[io.Closer]int // the id of the leader that each connection goes to
}

func (f *forwarded) add(c io.Closer, leader int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.all == nil {
		f.all = map[io.Closer]int{}
	}
	f.all[c] = leader
}

func (f *forwarded) remove(c io.Closer) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.all, c)
}

// dialing stands for a connection that is being made. Close ends the attempt.
type dialing struct{ cancel context.CancelFunc }

func (d *dialing) Close() error {
	d.cancel()
	return nil
}

// dial connects to a leader. It gives up when that leader is gone, because a host that has lost its
// link does not refuse the connection.
func (f *forwarded) dial(leader Member) (net.Conn, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	attempt := &dialing{cancel}
	f.add(attempt, leader.ID)
	defer f.remove(attempt)
	return names.Dial(ctx, &net.Dialer{Timeout: dialTimeout}, leader.State)
}

// closeWhere calls the function gone with the leader of each connection, and closes the connection
// if the result is true.
func (f *forwarded) closeWhere(gone func(leader int) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for c, leader := range f.all {
		if gone(leader) {
			c.Close()
		}
	}
}

// notice closes the connections that a consensus event has made useless. It does so in a new
// goroutine, so that the loop does not wait.
func (f *forwarded) notice(e consensus.Event) {
	if gone := goneAfter(e); gone != nil {
		go f.closeWhere(gone)
	}
}

// goneAfter returns a function that reports whether a leader has stopped serving clients because of
// the event. It returns nil if the event says nothing about that.
func goneAfter(e consensus.Event) func(leader int) bool {
	switch {
	case e.Kind == consensus.PeerDied:
		return func(leader int) bool { return leader == int(e.Peer) }
	case e.Kind == consensus.WriterChanged:
		return func(leader int) bool { return leader != int(e.Peer) }
	case e.Kind == consensus.RoleChanged && e.Role == consensus.Leader:
		return func(int) bool { return true } // this replica has become the leader itself
	}
	return nil
}
