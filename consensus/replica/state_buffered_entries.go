package replica

import (
	"slices"

	"exchange/consensus"
)

// aside buffers the entries that are committed while the state is being copied, and cannot be
// applied yet. They are taken out of the log because the log is small. If they stayed there, the
// log would fill up, and the leader could propose nothing until this replica had read them.
type aside struct {
	entries []consensus.Entry
	bytes   int // the total size of their payloads
}

// asideBytes is the size of the buffered payloads at which buffering stops. Further entries stay in
// the log.
const asideBytes = 256 << 20

// setAside moves the committed entries from the node's log into the buffer.
func (g *gate) setAside(n *consensus.Node) {
	// While g.full is set, an entry waits for room in the journal, and its payload still points
	// into the log. So the log must not be read further.
	for a := &g.aside; !g.full && a.bytes < asideBytes; {
		e, ok := n.Next()
		if !ok {
			return
		}
		e.Payload = slices.Clone(e.Payload)
		a.entries = append(a.entries, e)
		a.bytes += len(e.Payload)
	}
}

// next puts the next committed entry into e, from the buffer or else from the node. It returns
// false if there is none.
func (a *aside) next(n *consensus.Node, e *consensus.Entry) (ok bool) {
	if len(a.entries) == 0 {
		*e, ok = n.Next()
		return ok
	}
	*e, a.entries = a.entries[0], a.entries[1:]
	a.bytes -= len(e.Payload)
	if len(a.entries) == 0 {
		a.entries = nil
	}
	return true
}
