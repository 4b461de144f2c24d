package consensus

import (
	"fmt"
	"math/bits"
	"strings"

	"exchange/internal/planted"
	"exchange/rdmaio"
)

// A vote needs a seat, and the memory of everything that the member has acknowledged (admission). A
// member without a seat gets the log like any other, and is otherwise left out:
//
//  1. It is never admitted to a vote, so it never leads, and neither its log nor its disk counts.
//  2. The leader begins to write to it without a new proposal number, so no entry waits (attach).
//  3. If it refuses a WRITE or fills the log, the leader drops it at once, and attaches it later.
//  4. It grants its log to the member that a majority of the voters follows (followsVoters).
//  5. It has no vote on when an entry is safe either: the leader tells it (SetReleased).
//
// Members show their seats in their records. Members with different seats neither lead nor follow
// each other, because their majorities need not overlap, unless the log has changed the seats
// (members.go). They may differ in the members without a seat.

// Seats is the set of members that may vote.
type Seats uint16

// With returns the set with one more member, whose id is 1 to rdmaio.MaxNodes.
func (s Seats) With(id int) Seats { return s | 1<<uint(id-1) }

// Has tells whether the member has a seat.
func (s Seats) Has(id int) bool { return s>>uint(id-1)&1 != 0 }

// Count is the number of seats.
func (s Seats) Count() int { return bits.OnesCount16(uint16(s)) }

// Majority is the lowest number of seats that is more than half.
func (s Seats) Majority() int { return s.Count()/2 + 1 }

// String lists the ids, like "1, 2, 3".
func (s Seats) String() string {
	var ids []string
	for id := 1; id <= rdmaio.MaxNodes; id++ {
		if s.Has(id) {
			ids = append(ids, fmt.Sprint(id))
		}
	}
	return strings.Join(ids, ", ")
}

// Seats returns the members that may vote.
func (n *Node) Seats() Seats { return n.seats }

func (n *Node) seated(id rdmaio.NodeID) bool { return n.seats.Has(int(id)) }

// votes tells whether this node has a seat and is admitted.
func (n *Node) votes() bool { return n.voter && n.seated(n.cfg.Local) }

// counted tells whether a leader counts the peer's completions.
func (n *Node) counted(p *peer) bool {
	return p.state == confirmed && p.counts && (n.seated(p.id) || planted.Bug("non-voter counts"))
}

// toVote tells whether a leader takes the peer in as a voter: it has a seat, or is about to.
func (n *Node) toVote(p *peer) bool { return n.seated(p.id) || p == n.lead.nominee }

// hasNonVoters tells whether any member is without a seat.
func (n *Node) hasNonVoters() bool { return len(n.order) <= len(n.peers) }

// seats returns the seats that a record shows; 0: it is of an earlier program.
func (r *record) seats() Seats { return Seats(r.flags >> seatsShift) }

func (r *record) version() uint64 { return uint64(uint32(r.flags >> versionShift)) }

// earlierProgram tells whether the record is of a program that knows no changes of members.
func (r *record) earlierProgram() bool { return r.counter != 0 && r.flags&flagChangeable == 0 }

// otherSeats tells whether the peer is known to count other majorities. An earlier program counts
// all its members, and does not show them.
func (n *Node) otherSeats(p *peer) bool {
	if n.changed || p.fresh.version() > 0 {
		return p.fresh.earlierProgram()
	}
	theirs := p.fresh.seats()
	return p.fresh.counter != 0 && theirs != n.seats && (theirs != 0 || n.hasNonVoters()) && !planted.Bug("seats not compared")
}

// refuseSeats says, once, that a member was started with other seats.
func (n *Node) refuseSeats(p *peer) {
	if p.refused {
		return
	}
	p.refused = true
	why := fmt.Sprintf("its voters are %v, and this replica's are %v: make them equal", p.fresh.seats(), n.seats)
	if n.changed {
		why = "its program does not know changes of members, and this cluster has had one: upgrade it"
	} else if p.fresh.seats() == 0 {
		why = "its program does not support non-voters: upgrade all replicas before you add one"
	}
	n.tell(Event{Kind: LayoutRefused, Peer: p.id, Reason: why})
}

// mayLead tells whether a request for our log may be served. A candidate compares the seats too,
// unless it is an earlier program.
func (n *Node) mayLead(asker *peer) bool {
	if !n.hasNonVoters() && !n.changed {
		return true
	}
	if asker.fresh.counter == 0 {
		n.look(asker)
		return false
	}
	return !n.otherSeats(asker)
}

// followsVoters tells whether this node has no seat, and a majority of the voters has granted the
// asker their logs. Then this node need not wait until it finds the old leader silent itself.
func (n *Node) followsVoters(asker *peer) bool {
	if n.seated(n.cfg.Local) {
		return false
	}
	granted := 0
	for _, p := range n.peers {
		if n.seated(p.id) && p.fresh.holder == uint64(asker.id) {
			granted++
		} else if n.seated(p.id) {
			n.look(p)
		}
	}
	return granted >= n.majority
}

// attach starts writing to a member without a seat whose state is known.
//
// A deposed leader may do so without harm. The member counts for nothing, and takes for decided
// only what a commit offset says. The caller has checked that its log continues into ours, and
// that its number does not fall.
func (n *Node) attach(p *peer) {
	switch {
	case !n.canTake(p, n.cfg.WindowBytes):
		p.state = granted // look again
	case n.lead.unplaced:
	case !n.writeNumber(p) || !n.bringUp(p):
		p.state = granted
	default:
		p.state = confirmed
		n.tell(Event{Kind: FollowerConfirmed, Peer: p.id})
	}
}

// continues tells whether what the peer has decided is a beginning of what is decided here. A
// member without a seat may have outlived a cluster that its voters have since begun anew.
func (n *Node) continues(p *peer) bool {
	at, chain := p.decidedAt(), uint32(p.fresh.chain)
	if at >= n.fuo.Offset {
		return at == n.fuo.Offset && chain == n.fuo.Chain
	}
	h := decode(n.log.at(at))
	return h.offset == at && h.prevChain == chain
}

// shed drops the members without a seat that the next entry might have to wait for.
func (n *Node) shed() {
	for _, p := range n.peers {
		if p.state == confirmed && !n.seated(p.id) && n.fillsLog(p) && !planted.Bug("non-voter pins the log") {
			n.drop(p, "is a non-voter, and lags too far")
		}
	}
}

// denied handles the news that the peer has granted its log to another member.
func (n *Node) denied(p *peer) {
	if n.seated(p.id) || planted.Bug("non-voter deposes the leader") {
		n.stepDown(fmt.Sprintf("replica %d granted write permission to another replica", p.id))
	} else {
		n.drop(p, "has granted write permission to another replica")
	}
}

// SetReleased says that the leader's application has made the entries up to the index as safe as it
// promises to its clients. Members without a seat get the index from Released. On other nodes than
// the leader it does nothing.
func (n *Node) SetReleased(index uint64) {
	if n.role == Leader && index > n.released {
		n.released = index
		n.tellReleased()
	}
}

// Released is the highest index that a leader has passed to SetReleased, as far as this member
// without a seat knows. It never falls, and may be above the last entry that this node has.
func (n *Node) Released() uint64 {
	n.released = max(n.released, load(n.background, wordReleased))
	return n.released
}

// tellReleased writes the index as tellDisks writes its words, and for the same reason a late WRITE
// does no harm.
func (n *Node) tellReleased() {
	if !n.hasNonVoters() && !n.OnProbation(n.voters.Promoted) {
		return
	}
	for _, p := range n.peers {
		relies := !n.seated(p.id) || n.OnProbation(p.id)
		if p.state == confirmed && relies && p.toldReleased != n.released && n.writeDisk(p, wordReleased, n.released) {
			p.toldReleased = n.released
		}
	}
}
