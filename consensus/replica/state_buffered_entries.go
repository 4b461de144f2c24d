package replica

import (
	"slices"

	"exchange/consensus"
)

// aside are entries that were decided while the state was being copied. They are taken out of the
// log, which is short: a leader that waits for this replica to read it could propose nothing.
type aside struct {
	entries []consensus.Entry
	bytes   int // of their payloads
}

// asideBytes bounds them. Later ones stay in the log.
const asideBytes = 256 << 20

// setAside takes the decided entries out of the node's log.
func (g *gate) setAside(n *consensus.Node) {
	// the payload of one that the journal had no room for lies in the log
	for a := &g.aside; !g.full && a.bytes < asideBytes; {
		e, ok := n.Next()
		if !ok {
			return
		}
		e.Payload = slices.Clone(e.Payload)
		a.entries, a.bytes = append(a.entries, e), a.bytes+len(e.Payload)
	}
}

// next puts the next decided entry into e; false: there is none.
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
