package consensus

import (
	"fmt"
	"strings"
	"time"

	"exchange/rdmaio"
)

// EventKind is the kind of an Event.
type EventKind uint8

const (
	RoleChanged EventKind = iota
	FollowerConfirmed
	FollowerDropped
	FollowerBehind
	LearnerAdmitted
	PeerDied
	PeerSilent
	SnapshotNeeded
	// WriterChanged means that Peer was granted write permission for this node's log. Reason says
	// why the leader changed, as this node sees it.
	WriterChanged
	MajorityLost
	MajorityFound
	Stopped         // an invariant is violated: see Err
	HandOverGivenUp // the handover to Peer has failed, and this node is still the leader
	LayoutRefused   // Peer's log layout, voters or program are incompatible: see Reason
	LeaderStalled   // a majority of the voters suspects that the leader Peer has stalled
	FalseAlarm      // the leader Peer seemed stalled, but continued before it counted as failed
)

func (k EventKind) String() string {
	return [...]string{
		"role", "follower confirmed", "follower dropped", "follower needs a state", "learner admitted",
		"replica died", "replica is silent",
		"state needed", "granted write permission to", "quorum lost", "quorum reached", "stopped",
		"cancelled the hand-over to", "refused replica", "stalled leader", "false alarm about replica",
	}[k]
}

// Event is a change in the node's state that the application should log.
type Event struct {
	Kind   EventKind
	Peer   rdmaio.NodeID
	Role   Role
	Reason string
}

// maxEvents limits the events that wait for AppendEvents. Beyond that, the oldest are dropped.
const maxEvents = 256

func (n *Node) emit(e Event) {
	if e.Kind != FalseAlarm {
		n.watch.changedAt = n.now
	}
	if len(n.events) == maxEvents {
		n.events = append(n.events[:0], n.events[1:]...)
	}
	n.events = append(n.events, e)
}

// AppendEvents appends the events since the last call to dst.
func (n *Node) AppendEvents(dst []Event) []Event {
	dst = append(dst, n.events...)
	n.events = n.events[:0]
	return dst
}

// Counters counts a node's actions and failures since its start.
type Counters struct {
	Elections  uint64 // attempts to lead that this node has begun
	StepDowns  uint64 // times that it has stopped being the leader
	Prepares   uint64 // prepare phases, as a candidate or for a follower that joined
	Adopted    uint64 // uncommitted entries that it has proposed again as a new leader
	Granted    uint64 // requests for write permission that it has granted
	NotFenced  uint64 // failures to revoke a write permission
	Denied     uint64 // operations on a peer's log that failed for lack of permission
	Dropped    uint64 // followers that it has dropped
	Admitted   uint64 // members that it has admitted to vote
	HandedOver uint64 // times that it has handed over to a successor
}

// PeerStatus describes another member, as this node sees it.
type PeerStatus struct {
	ID    rdmaio.NodeID
	Alive bool
	Score int // the heartbeat score, from 0 to 15
	Voter bool
	// State says how far the leader has got in bringing this follower into replication. It is
	// "unknown", "asked", "granted", "reading", "known", "confirmed" (the leader replicates to it)
	// or "needs a state". It is "learning" for a confirmed voter that does not count towards the
	// majority yet.
	State string
	// Lag is the number of log bytes that the peer lacks. For a follower that this leader
	// replicates to, these are the proposed bytes whose WRITE has not completed. For another peer,
	// they are the bytes that this node knows to be committed and the peer does not. Unread is the
	// number of committed bytes that the peer's application has not applied.
	Lag, Unread uint64
	Version     uint64 // the peer's Voters.Version
	// Heard is true once this node has read the peer's heartbeat counter. Until then, Alive is only
	// an assumption.
	Heard bool
}

func (n *Node) peerStatus(p *peer) PeerStatus {
	s := PeerStatus{
		ID: p.id, Alive: p.alive, Score: n.score(p),
		Voter:  p.published.flags&flagVoter != 0 && n.seated(p.id),
		Unread: p.published.fuo - min(p.published.head, p.published.fuo),
	}
	s.Version = p.published.version()
	s.Heard = p.published.counter != 0
	s.State = [...]string{"unknown", "granted", "reading", "known", "confirmed", "needs a state"}[p.state]
	s.Lag = n.fuo.Offset - min(p.published.fuo, n.fuo.Offset)
	switch {
	case p.state == confirmed:
		s.Lag = n.lead.end.Offset - min(p.acked, n.lead.end.Offset)
		if !p.counts && n.seated(p.id) {
			s.State = "learning"
		}
	case p.state == unknown && p.asked != 0:
		s.State = "asked"
	}
	return s
}

// Status describes a node.
type Status struct {
	Role   Role
	Leader rdmaio.NodeID // the leader as far as this node knows, or 0
	Voter  bool
	// Epoch is the proposal number in this log's header. The manual calls it the term.
	Epoch uint64
	// Reason explains the last change of role: for example why a leader or candidate began its
	// attempt, why a follower granted write permission, or why the node stopped leading. It begins
	// with "no quorum" while too few voters are reachable to commit anything.
	Reason string
	// Problem says why the node neither leads nor follows a leader now, and is empty if it does.
	// Unlike Reason, it ends with its cause.
	Problem   string
	Majority  bool // as far as this node can see, a majority of the voters is alive
	Confirmed []rdmaio.NodeID
	Successor rdmaio.NodeID // the member that this leader is handing over to, or 0
	Peers     []PeerStatus
	// FUO (first undecided offset) is the end of the committed entries. Applied is the end of the
	// applied entries. On a leader, End is the offset after the last proposed entry. On other
	// nodes, it equals FUO.Offset.
	FUO, Applied Position
	End          uint64
	Counters     Counters
	Changes      Changes
	// Patience is the failure timeout: how long a replica may make no progress before this node
	// regards it as failed.
	Patience time.Duration
	// SuspectAfter is how long the leader may make no progress before this node wants to replace
	// it. It is Config.SuspectAfter, adapted to delays, false alarms and the round trip.
	SuspectAfter time.Duration
	// FalseAlarms counts how often a leader seemed stalled, but continued within the timeout
	// Patience.
	FalseAlarms uint64
	// Elected is true if Leader itself says that it leads. It is false while Leader is still a
	// candidate, or has just handed over.
	Elected bool
}

// Status returns a copy of the node's status. It allocates.
func (n *Node) Status() Status {
	s := Status{
		Role: n.role, Voter: n.votes(), Epoch: load(n.log.region, wordMinProposal), Reason: n.reason,
		FUO: n.fuo, Applied: n.applied,
		End: n.fuo.Offset, Counters: n.stats, Changes: n.countedChanges(),
		Patience: time.Duration(n.silentAfter()), SuspectAfter: n.leaderTimeout(), FalseAlarms: n.watch.falseAlarms,
	}
	for _, p := range n.peers {
		s.Peers = append(s.Peers, n.peerStatus(p))
		if n.role == Leader && n.counted(p) {
			s.Confirmed = append(s.Confirmed, p.id)
		}
	}
	s.Majority = !n.noQuorum
	switch {
	case n.role == Leader:
		s.Leader, s.End = n.cfg.Local, n.lead.end.Offset
		s.Elected = true
		if n.lead.successor != nil {
			s.Successor = n.lead.successor.id
		}
	case n.holder != 0 && n.holder != n.cfg.Local && n.byID[n.holder].alive:
		// The holder keeps its permission when it steps down or restarts, so its own word counts.
		flags := n.byID[n.holder].published.flags
		if flags&flagLeading != 0 || n.awaited.from == n.holder && n.now < n.awaited.until {
			s.Leader = n.holder
			s.Elected = flags&flagEstablished != 0
		}
	}
	s.Problem = n.problem(s.Leader, s.Elected)
	if n.noQuorum {
		voters, learners, _ := n.living()
		noQuorum := fmt.Sprintf("no quorum: %s; ", n.census(voters, learners))
		s.Reason, s.Problem = noQuorum+s.Reason, strings.TrimSuffix(noQuorum+s.Problem, "; ")
	}
	return s
}

// problem returns Status.Problem, apart from a missing quorum. n.reason may be days old, so it is
// used only in the states that end together with its cause.
func (n *Node) problem(leader rdmaio.NodeID, elected bool) (why string) {
	switch {
	case n.role == Leader:
	case n.role != Follower || n.empty || n.err != nil || n.noQuorum && n.holder == n.cfg.Local:
		why = n.reason
	case leader == 0:
		_, why = n.whyNotHolder()
	case !elected || n.cause != causeNone:
		why = "the leader is changing"
	}
	return why
}

// CaughtUp reports whether this node is the leader, and its application has applied an entry that
// was proposed in this leadership. The application has then also applied everything that earlier
// leaders committed, and may answer clients. An entry counts as applied at the next call of Next. A
// new leader must propose an entry, or CaughtUp stays false.
func (n *Node) CaughtUp() bool { return n.role == Leader && n.applied.Index > n.lead.before }

// Standing reports whether this node is a candidate.
func (n *Node) Standing() bool { return n.role == Candidate }

// Leading reports whether this node is the leader.
func (n *Node) Leading() bool { return n.role == Leader }

// Begun reports whether this node's log has ever had an entry, committed or not. It is always true
// for a node that was started as a learner. If it is false, the node knows nothing that a majority
// may have committed.
func (n *Node) Begun() bool {
	return n.cfg.Learner || n.scan.Offset > 0 || n.fuo.Offset > 0 || n.lead.end.Offset > 0
}

// Seen returns the latest incarnation of the member that this node has seen, even if that
// incarnation has died. It returns 0 if the node has seen none.
func (n *Node) Seen(id rdmaio.NodeID) uint64 {
	if p := n.byID[id]; p != nil {
		return max(p.seen, p.log.PeerIncarnation())
	}
	return 0
}
