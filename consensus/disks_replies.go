package consensus

import "sync/atomic"

// Over TCP, each index of disks.go would cost a packet and a wake-up. So on a transport that has
// rdmaio.Replier, both indexes use the connection that carries the entries:
//
//  1. A follower sends its stored index as a reply. The goroutine that has synced the disk may do
//     that itself (ReportStored), so that the node's caller sleeps on.
//  2. The reply also says whether anybody waits for the follower's durable index (SetUnhurried).
//  3. If nobody does, the leader WRITEs that index in front of its next entry. If no entry follows
//     within unhurriedFor, it WRITEs the index alone.
//
// A peer that takes or sends no replies gets the WRITEs of disks.go. Each heartbeat repeats the
// stored index as such a WRITE too, because a reply is lost with its connection.

// unhurriedFor is how long after the last proposal the durable index may wait for an entry, in ns.
const unhurriedFor = 2_000_000

// A reply is twice the stored index, plus replyHurried if the follower needs the durable index at
// once. Replies can only rise. So a follower can ask for haste at any time, but can take that back
// only with a higher index.
const replyHurried = 1

// replies is what a follower shares with the goroutine that calls ReportStored.
type replies struct {
	possible  bool                 // the transport has replies
	to        atomic.Pointer[peer] // the leader, or nil if the node has to see each stored index
	handed    atomic.Uint64        // the index of Node.handed, or a lower one
	unhurried atomic.Bool
}

func (r *replies) word(stored uint64) uint64 {
	if r.unhurried.Load() {
		return stored << 1
	}
	return stored<<1 | replyHurried
}

// SetUnhurried says whether a follower's Durable may lag by 2 ms, because nobody waits for it.
func (n *Node) SetUnhurried(unhurried bool) {
	if n.replies.unhurried.Load() != unhurried {
		n.replies.unhurried.Store(unhurried)
	}
}

// ReportStored sends a follower's stored index to its leader. Unlike the node's other methods, it
// may be called by any goroutine. If it returns true, the call of SetStored for that index may wait
// until the node's caller wakes up for another reason.
func (n *Node) ReportStored(index uint64) bool {
	r := &n.replies
	leader := r.to.Load()
	return leader != nil && index != 0 && index <= r.handed.Load() && leader.replier.Reply(r.word(index))
}

// exchangeReplies reads the peers' last replies and the durable index that came with an entry. It
// also sends this node's stored index, unless a heartbeat wants to repeat that as a WRITE.
func (n *Node) exchangeReplies() {
	for _, p := range n.peers {
		p.reply = p.replier.Replied()
	}
	n.durable = max(n.durable, load(n.log.region, wordLogDurable))
	h, word := n.byID[n.holder], n.replies.word(n.stored)
	if n.role != Follower {
		h = nil
	}
	if h != nil && h.sentStored != 0 && h.sentReply != word && h.replier.Reply(word) {
		h.sentStored, h.sentReply = n.stored, word
	}
	if n.cfg.DiskCopies < 2 {
		h = nil // this node's own disk makes an entry durable, so the node must see each index at once
	}
	if n.replies.to.Load() != h {
		n.replies.to.Store(h)
	}
}

// unhurried reports whether the follower has said that nobody waits for its durable index.
func (p *peer) unhurried() bool { return p.reply != 0 && p.reply&replyHurried == 0 }

// awaitsEntry reports whether the leader keeps the follower's durable index for the next entry.
func (n *Node) awaitsEntry(p *peer) bool {
	return p.unhurried() && p.sentDurable != n.durable && n.now < n.lead.proposed+unhurriedFor &&
		n.counted(p) && p.logOps.room() > earlyRoom
}

// sendDurableAlong WRITEs the durable index to a follower that is about to get entries, so that
// they share a packet.
func (n *Node) sendDurableAlong(p *peer) {
	if p.sent < n.lead.end.Offset && n.awaitsEntry(p) &&
		n.writeLogWord(p, wordLogDurable, n.durable, op{kind: opSmall}) {
		p.sentDurable = n.durable
	}
}
