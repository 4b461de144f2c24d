package consensus

import (
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// How far the log is on the disks of the members. This package writes no disk: the application
// does, and answers its clients when enough disks have an entry. So the members tell each other:
//
//  1. SetStored: this member's disk has the log up to an index. The member WRITEs that into the
//     memory of its leader.
//  2. The leader knows the indexes of all. What as many disks have as Config.DiskCopies asks for is
//     durable, and it WRITEs that index to the others.
//  3. Durable returns it, on every member.
//
// To each member one such WRITE is under way at a time, with the latest value.
//
// Why a late word does no harm: both words only ever say what is true for ever. A disk holds
// decided entries only, and an index has one decided entry, whoever leads. So an index that a
// deposed leader found durable is durable. It may be lower than one that is known already, and then
// it is ignored: the index of Durable never falls. It needs no proposal number either.
//
// A member that starts again may have lost its disk. So its word is erased when the fabric says
// that it started, and nothing that it wrote before arrives later (package rdmaio, Identity). Its
// first new word may be erased too; so the words are repeated with each heartbeat.

// SetStored says that this member's disk has everything up to the index: the entries, or a state
// that contains them, and it will not remove them before a later state has taken their place. A
// lower index than before is ignored. What this node has not given to the application does not
// count yet: a disk may have more from before the start. Say it again then.
func (n *Node) SetStored(index uint64) {
	index = min(index, n.handed.Index)
	if n.err != nil || n.cfg.DiskCopies == 0 || index <= n.stored {
		return
	}
	n.stored = index
	store(n.background, storedAt(n.cfg.Local), index)
	n.tellDisks()
}

// SetDiskCopies replaces Config.DiskCopies, for an application that decides the number in its log.
// It holds for the entries up to an index: later ones may ask for more copies, so this node does
// not find them durable yet.
func (n *Node) SetDiskCopies(copies int, until uint64) {
	n.cfg.DiskCopies, n.copiesUntil = copies, until
}

// Stored is the index up to which the member's disk has the log, as far as this node knows: a
// leader knows it of all members, others only of themselves.
func (n *Node) Stored(member rdmaio.NodeID) uint64 { return load(n.background, storedAt(member)) }

// Durable is the index up to which Config.DiskCopies disks have the log. It never falls. It may be
// above the last entry that this node has.
func (n *Node) Durable() uint64 { return n.durable }

// tellDisks takes in what the others said of their disks, and tells them what is new.
func (n *Node) tellDisks() {
	if n.cfg.DiskCopies == 0 {
		return
	}
	if d := load(n.background, wordDurable); d > n.durable || planted.Bug("durable index falls") {
		n.durable = d
	}
	// the leader knows most, and one disk may be enough
	n.durable = max(n.durable, min(n.storedBy(n.cfg.DiskCopies), n.copiesUntil))
	if n.role != Leader {
		if h := n.byID[n.holder]; h != nil && h.toldStored != n.stored && n.writeDisk(h, storedAt(n.cfg.Local), n.stored) {
			h.toldStored = n.stored
		}
		return
	}
	for _, p := range n.peers {
		if p.toldDurable != n.durable && (n.seated(p.id) || p.toldReleased == n.released) && n.writeDisk(p, wordDurable, n.durable) {
			p.toldDurable = n.durable
		}
	}
}

// writeDisk writes one of the words, unless the last one is still under way.
func (n *Node) writeDisk(p *peer, at int, index uint64) bool {
	if p.telling || !n.writeBackgroundWord(p, at, index, op{kind: opDisk}) {
		return false
	}
	p.telling = true
	return true
}

// storedBy is the index up to which so many disks of voters have the log.
func (n *Node) storedBy(copies int) uint64 {
	if planted.Bug("one disk too few") {
		copies--
	}
	var all [rdmaio.MaxNodes]uint64 // in falling order: there are few of them
	voters := n.order
	if planted.Bug("non-voter's disk counts") {
		voters = n.cfg.Members
	}
	for k, id := range voters {
		at, index := k, n.Stored(id)
		if copies == 1 && n.OnProbation(id) {
			index = 0
		}
		for ; at > 0 && all[at-1] < index; at-- {
			all[at] = all[at-1]
		}
		all[at] = index
	}
	return all[copies-1]
}

// repeatDisks makes the next tellDisks write the words again.
func (n *Node) repeatDisks() {
	for _, p := range n.peers {
		p.tellAnew()
	}
}

func (p *peer) tellAnew() { p.toldStored, p.toldDurable, p.toldReleased = 0, 0, 0 }
