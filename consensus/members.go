package consensus

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"exchange/internal/planted"
	"exchange/rdmaio"
)

// The voters change by entries of the log, one seat at a time, so that every majority before a
// change overlaps every majority after it. model/members.pml has these rules:
//
//  1. A member gets a seat only after it was admitted like a restarted voter (nominate).
//  2. The leader proposes a change after an entry of its own, when a majority has the last change
//     (Settled) and a majority of the new voters follows it. It proposes nothing behind the change.
//  3. The old voters decide the change. It holds at each node from the moment that the node's FUO
//     passes it, whatever the application has taken: until SetVoters, that node neither proposes
//     nor becomes leader.
//  4. A candidate that copies a change stands again under it. A candidate that finds a change in a
//     tail adopts nothing behind it, and goes on as in 3.
//
// Which members are connected is a separate matter (SetPeers), on which no majority depends.

// Voters says who votes since a change.
type Voters struct {
	Seats   Seats
	Version uint64 // counts the changes; 0: there was none
	Index   uint64 // of the change's entry
	// Promoted got its seat by this change; 0: no member did. See OnProbation.
	Promoted rdmaio.NodeID
}

// ProposeChange is Propose for an entry after which the members in next vote. The payload says the
// same to DecidedChange. With ErrBusy the leader may have begun to prepare the change: poll and try
// again. Other errors are those of Propose and CheckChange.
func (n *Node) ProposeChange(payload []byte, next Seats) (Position, error) {
	if err := n.CheckChange(next); err != nil {
		return Position{}, err
	}
	early := planted.Bug("a change holds when it is written")
	if !early && (!n.CaughtUp() || !n.Settled()) {
		return Position{}, ErrBusy
	}
	if p := n.gains(next); p != nil && !p.counts && !planted.Bug("a seat without admission") {
		n.nominate(p)
		return Position{}, ErrBusy
	}
	if early {
		n.setSeats(next)
	}
	return n.propose(payload, true)
}

// CheckChange says why the leader would not propose a change after which the members in next vote.
func (n *Node) CheckChange(next Seats) error {
	switch {
	case n.role != Leader:
		return ErrNotLeader
	case next == 0:
		return errors.New("no voter would be left: promote another member first")
	case (next ^ n.seats).Count() > 1:
		return fmt.Errorf("the voters %v differ from %v by more than one: change one at a time", next, n.seats)
	}
	var following Seats
	if next.Has(int(n.cfg.Local)) {
		following = following.With(int(n.cfg.Local))
	}
	for _, p := range n.peers {
		if p.fresh.earlierProgram() && (p.alive || p.state != unknown) {
			return fmt.Errorf("the program of replica %d does not know changes of members: upgrade it first", p.id)
		}
		if next.Has(int(p.id)) && n.counted(p) && p.alive && n.hasDisk(p.id, 1) {
			following = following.With(int(p.id))
		}
	}
	if gained := next &^ n.seats; gained != 0 {
		if why := n.notReady(n.gains(next)); why != "" {
			return fmt.Errorf("replica %v %s: wait until it has caught up", gained, why)
		}
		following |= gained
	}
	if following.Count() < next.Majority() {
		return fmt.Errorf("the cluster would lose its quorum: %d of the voters %v are needed, and replica %v is not reachable "+
			"or has not caught up. Bring it back or remove it first", next.Majority(), next, next&^following)
	}
	return nil
}

// gains returns the peer that has a seat in next and none at present, or nil.
func (n *Node) gains(next Seats) *peer {
	if gained := next &^ n.seats; gained != 0 {
		return n.byID[bits.TrailingZeros16(uint16(gained))+1]
	}
	return nil
}

// notReady says why a member cannot get a seat now; empty: it can.
func (n *Node) notReady(p *peer) string {
	switch {
	case p == nil || !p.alive || p.fresh.counter == 0:
		return "is not reachable"
	case p == n.lead.nominee && p.state != unknown && p.state != lacksState && !p.counts:
		return "" // it is being admitted
	case p.fresh.flags&flagEmpty != 0:
		return "has no state yet"
	case p.state != confirmed || p.fresh.version() != n.voters.Version ||
		n.lead.end.Offset-min(p.fresh.head, n.lead.end.Offset) > uint64(n.cfg.LogBytes/readyPart):
		// A process that a change has moved away or removed never shows that change's version.
		return "lacks entries"
	case !n.hasDisk(p.id, n.voters.Index):
		return "has not stored its journal yet"
	}
	return ""
}

// readyPart is which part of the log a member may have left to apply when it gets a seat.
const readyPart = 4

// hasDisk tells whether a member's disk counts and has the entry, or no disks are used.
func (n *Node) hasDisk(id rdmaio.NodeID, index uint64) bool {
	return n.cfg.DiskCopies == 0 || n.Stored(id) >= max(index, 1)
}

// nominate has a member without a seat admitted, unless another one is being admitted.
func (n *Node) nominate(p *peer) {
	if other := n.lead.nominee; other == nil || other != p && (other.counts || n.notReady(other) != "") {
		n.lead.nominee = p
		p.rejoin()
	}
}

// rejoin makes a follower that was only attached go through join, as a voter must.
func (p *peer) rejoin() {
	if p.state == confirmed && !p.counts {
		p.state, p.admitting = granted, false
	}
}

// Settled tells whether this node leads, no change is under way, and a majority of the voters has
// the last change: in force, and on its disks if there are any. So a restart from disks never finds
// majorities that are two changes apart.
func (n *Node) Settled() bool {
	if n.role != Leader || n.lead.changing || n.change.Payload != nil {
		return false
	}
	have := 0
	for _, id := range n.order {
		p := n.byID[id]
		if (p == nil || p.fresh.version() == n.voters.Version) &&
			(n.hasDisk(id, n.voters.Index) || planted.Bug("a change follows one that no disk has")) {
			have++
		}
	}
	return have >= n.majority
}

// pass moves the FUO behind the next entry, and keeps that entry if it is a change.
func (n *Node) pass(after Position) {
	if n.log.changeAt(n.fuo.Offset) {
		_, payload, _, _ := n.log.past(n.fuo)
		n.change = Entry{Index: after.Index, Payload: slices.Clone(payload), after: after}
		n.changed, n.lead.changing = true, false
		if planted.Bug("a change holds when it is applied") {
			n.change = Entry{}
		}
	}
	n.fuo = after
}

// DecidedChange returns the last decided entry of ProposeChange, until SetVoters is called. Look
// for it after each Poll. Next returns the entry too, in its order.
func (n *Node) DecidedChange() (Entry, bool) { return n.change, n.change.Payload != nil }

// SetVoters puts a change in force: that of DecidedChange, or the last one in the state of
// Config.Start or InstallSnapshot.
func (n *Node) SetVoters(v Voters) {
	was := n.seats
	n.voters, n.change, n.lead.nominee = v, Entry{}, nil
	n.changed = n.changed || v.Version > 0
	if n.role == Candidate && planted.Bug("a candidate keeps the old majority") {
		return
	}
	n.setSeats(v.Seats)
	for _, p := range n.peers {
		if n.seated(p.id) && !was.Has(int(p.id)) && !planted.Bug("a seat without admission") {
			p.rejoin()
		}
		if p.id == v.Promoted && !p.fresh.earlierProgram() {
			p.fresh.flags |= flagVoter // it was admitted for this change: its record may be older
		}
	}
	if n.role == Leader && !n.seated(n.cfg.Local) {
		n.stepDown("this replica is now a non-voter")
	}
	n.standAgain()
	n.decide()
}

// standAgain ends an attempt to lead that may have counted earlier voters.
func (n *Node) standAgain() {
	if n.role == Candidate {
		n.stepDown("the members have changed")
		n.standAt = n.now
	}
}

func (n *Node) setSeats(seats Seats) {
	n.seats, n.majority, n.order = seats, seats.Majority(), n.order[:0]
	for id := rdmaio.NodeID(1); id <= rdmaio.MaxNodes; id++ {
		if n.seated(id) && (id == n.cfg.Local || n.byID[id] != nil) {
			n.order = append(n.order, id)
		}
	}
}

// OnProbation tells whether the member is the newest voter, and its seat is not durable yet. A
// restart would then go by the earlier voters, so this member's disk or journal alone makes no
// entry safe. It still gets Released.
func (n *Node) OnProbation(id rdmaio.NodeID) bool {
	return id == n.voters.Promoted && n.durable < n.voters.Index && n.cfg.DiskCopies > 0 &&
		!planted.Bug("the disk of a new voter counts at once")
}

// EndProbation is for a node with a disk in a cluster that waits for no disks.
func (n *Node) EndProbation() { n.voters.Promoted = 0 }

// SetPeers connects this node with the members, and takes all rights from others. The provider must
// know the members. After rdmaio.ErrNotFenced, call it again.
func (n *Node) SetPeers(members []rdmaio.NodeID) (err error) {
	for id := rdmaio.NodeID(1); id <= rdmaio.MaxNodes && err == nil; id++ {
		switch p, stays := n.byID[id], slices.Contains(members, id); {
		case p == nil && stays && id != n.cfg.Local:
			err = n.addPeer(id)
		case p != nil && !stays:
			err = n.removePeer(p)
		}
	}
	n.peers = n.peers[:0]
	for _, p := range n.byID {
		if p != nil {
			n.peers = append(n.peers, p)
		}
	}
	n.setSeats(n.seats)
	return err
}

func (n *Node) addPeer(id rdmaio.NodeID) error {
	if n.met[id] == nil {
		p, err := n.meet(id)
		if err != nil {
			return fmt.Errorf("consensus: member %d: %w", id, err)
		}
		n.met[id] = p
	}
	p := n.met[id]
	n.renounce(p) // the id may have been another member's
	n.forgetDisk(p)
	p.score, p.alive, p.died, p.still, p.movedAt = scoreMax, true, false, 0, n.now
	n.byID[id] = p
	return nil
}

func (n *Node) removePeer(p *peer) error {
	if n.holder == p.id && !n.revoke(0) {
		return rdmaio.ErrNotFenced
	}
	n.drop(p, "is no member at this address any more")
	_, _ = p.background.ModifyAccess(0), p.log.ModifyAccess(0) // its requests are not served either way
	p.alive, p.due, n.byID[p.id] = false, false, nil
	return nil
}
