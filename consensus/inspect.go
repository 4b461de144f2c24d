package consensus

import (
	"cmp"
	"fmt"

	"exchange/rdmaio"
)

// These methods let a simulation, a test or the application inspect a node between two Polls.

// MaxPayload returns the longest payload that Propose accepts, in bytes.
func (n *Node) MaxPayload() int { return n.cfg.MaxPayload }

// Decided returns the first undecided offset (FUO). Everything before it is committed, and has
// reached this node.
func (n *Node) Decided() Position { return n.fuo }

// Votes reports whether the node counts towards majorities.
func (n *Node) Votes() bool { return n.votes() && n.err == nil }

// Admitted reports whether the node is admitted to vote, which means that it has every entry that
// it may have acknowledged. Unlike Node.Votes, it does not check that the node is one of the
// cluster's voters.
func (n *Node) Admitted() bool { return n.voter }

// Epoch returns the proposal number in this node's log header, which is like a term in Raft. On a
// leader, it is the leader's own proposal number. It is not the epoch of package replica.
func (n *Node) Epoch() uint64 { return load(n.log.region, wordMinProposal) }

// CheckDecided verifies that committed entries have not changed in the log. It reads the committed
// entries that Next has not returned yet. It returns an error unless they are complete and end at
// the first undecided offset (FUO).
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

// Written returns the offset after the last entry that the node has written as the leader, in its
// current or latest leadership. That includes entries that it has adopted from earlier leaders. A
// candidate counts as a leader here once it has caught up with the other replicas' logs.
func (n *Node) Written() uint64 { return cmp.Or(n.lead.end.Offset, n.ledTo) }

// Holds reports whether the log has a complete entry after the position, and returns the position
// after that entry.
func (n *Node) Holds(at Position) (after Position, ok bool) {
	h, _, ok := n.log.parse(at)
	return h.after(), ok
}

// Role returns the node's current role.
func (n *Node) Role() Role { return n.role }

// Undecided returns the number of bytes that a leader has proposed and not yet committed. It
// returns 0 on other nodes.
func (n *Node) Undecided() uint64 {
	if n.role != Leader {
		return 0
	}
	return n.lead.end.Offset - n.fuo.Offset
}

// CheckCommit checks that a follower has acted on the commit offset in its log header. A Poll that
// finds that offset, and all entries up to it, must move the first undecided offset (FUO) there.
// CheckCommit returns an error if that has not happened. It reports nothing if more entries are
// outstanding than one Poll handles.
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
	return fmt.Errorf("consensus: replica %d has all entries up to the commit offset %d, but its FUO is only %d",
		n.cfg.Local, told, n.fuo.Offset)
}

// Writes reports whether this node is the leader, and replicates its entries to the member. If so,
// end is the offset after the last proposed entry.
func (n *Node) Writes(member rdmaio.NodeID) (end uint64, ok bool) {
	p := n.byID[member]
	if n.role != Leader || p == nil || p.state != confirmed {
		return 0, false
	}
	return n.lead.end.Offset, true
}
