package consensus

import (
	"cmp"
	"fmt"

	"exchange/rdmaio"
)

// What follows is for whoever watches a node from outside, between two Polls: a simulation, or a
// test of an application.

// MaxPayload is the longest payload that Propose takes, in bytes.
func (n *Node) MaxPayload() int { return n.cfg.MaxPayload }

// Decided is the first undecided offset: everything before it is decided and lies in this node's
// log.
func (n *Node) Decided() Position { return n.fuo }

// Votes tells whether the node counts for majorities.
func (n *Node) Votes() bool { return n.votes() && n.err == nil }

// Admitted tells whether the node has all that it may have acknowledged: with a seat, it votes.
func (n *Node) Admitted() bool { return n.voter }

// Epoch is the highest proposal number in this node's log header; a leader's is its own.
func (n *Node) Epoch() uint64 { return load(n.log.region, wordMinProposal) }

// CheckDecided reads what is decided and not yet taken by the application from the log's memory
// again, and says what is wrong with it. Nothing in there may change, so all of it must be complete
// and end at the first undecided offset.
func (n *Node) CheckDecided() error {
	at := n.handed
	for at.Offset < n.fuo.Offset {
		h, _, ok := n.log.parse(at)
		if !ok {
			return fmt.Errorf("consensus: replica %d: committed entry %d at offset %d is not "+
				"complete in its log", n.cfg.Local, at.Index+1, at.Offset)
		}
		at = h.after()
	}
	if n.err == nil && at != n.fuo {
		return fmt.Errorf("consensus: replica %d: its committed entries end at %+v, its FUO is %+v", n.cfg.Local, at, n.fuo)
	}
	return nil
}

// Written is the offset behind everything that the node has proposed or written again in its
// present or latest leadership.
func (n *Node) Written() uint64 { return cmp.Or(n.lead.end.Offset, n.ledTo) }

// Holds reads the entry behind the position from the log's memory, and tells whether every byte of
// it is in place, and where it ends.
func (n *Node) Holds(at Position) (after Position, ok bool) {
	h, _, ok := n.log.parse(at)
	return h.after(), ok
}

// Role is what the node is.
func (n *Node) Role() Role { return n.role }

// Undecided is how many bytes of a leader's log it has proposed and not seen decided; 0 for others.
func (n *Node) Undecided() uint64 {
	if n.role != Leader {
		return 0
	}
	return n.lead.end.Offset - n.fuo.Offset
}

// CheckCommit says whether a follower was told that more is decided than it believes, although its
// own log holds all of that, complete: a Poll that finds both the commit offset and the entries
// that it speaks of, goes on to there.
func (n *Node) CheckCommit() error {
	told, chain := load(n.log.region, wordCommit), uint32(load(n.log.region, wordCommitChain))
	if n.role != Follower || n.empty || n.err != nil || told <= n.fuo.Offset {
		return nil
	}
	at := n.fuo
	for range entriesPerPoll {
		if at.Offset >= told {
			break
		}
		h, _, ok := n.log.parse(at)
		if !ok {
			return nil
		}
		at = h.after()
	}
	if at.Offset != told || at.Chain != chain {
		return nil
	}
	return fmt.Errorf("consensus: replica %d has all entries up to the commit offset %d, but its FUO is only %d", n.cfg.Local, told, n.fuo.Offset)
}

// Writes tells whether the node leads and counts on the member's log, and where what it has
// proposed ends.
func (n *Node) Writes(member rdmaio.NodeID) (end uint64, ok bool) {
	p := n.byID[member]
	if n.role != Leader || p == nil || p.state != confirmed {
		return 0, false
	}
	return n.lead.end.Offset, true
}
