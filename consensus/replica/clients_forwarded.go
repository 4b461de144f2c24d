package replica

import (
	"net"
	"sync"

	"exchange/consensus"
)

// forwarded are the connections over which this replica forwards clients to leaders. A leader that
// was killed closes its connections only when the system has freed its memory, and one that was
// stopped does not at all. So they are closed here as soon as another replica takes over, and the
// clients connect again. A replica that does not lead refuses forwarded clients, so none goes round
// in circles.
type forwarded struct {
	mu  sync.Mutex
	all map[net.Conn]int // to this leader
}

func (f *forwarded) add(c net.Conn, leader int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.all == nil {
		f.all = map[net.Conn]int{}
	}
	f.all[c] = leader
}

func (f *forwarded) remove(c net.Conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.all, c)
}

// closeWhere closes the connections to those leaders.
func (f *forwarded) closeWhere(gone func(leader int) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for c, leader := range f.all {
		if gone(leader) {
			c.Close()
		}
	}
}

// notice closes the connections that an event makes useless, outside the loop.
func (f *forwarded) notice(e consensus.Event) {
	if gone := goneAfter(e); gone != nil {
		go f.closeWhere(gone)
	}
}

// goneAfter says which leaders serve no clients after the event; nil: it does not say.
func goneAfter(e consensus.Event) func(leader int) bool {
	switch {
	case e.Kind == consensus.PeerDied:
		return func(leader int) bool { return leader == int(e.Peer) }
	case e.Kind == consensus.WriterChanged:
		return func(leader int) bool { return leader != int(e.Peer) }
	case e.Kind == consensus.RoleChanged && e.Role == consensus.Leader:
		return func(int) bool { return true } // this replica leads
	}
	return nil
}
