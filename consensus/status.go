package consensus

import (
	"fmt"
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
	// Peer was granted permission to write our log; Reason is why the leader changed, as this node
	// sees it
	WriterChanged
	MajorityLost
	MajorityFound
	Stopped         // see Err
	HandOverGivenUp // to Peer: this node is still the leader
	LayoutRefused   // Peer was started with another LogBytes or WindowBytes, or other seats
	LeaderStalled   // a majority of the voters suspects Peer: see Config.SuspectAfter
	FalseAlarm      // Peer was suspected, and continued before it counted as silent
)

func (k EventKind) String() string {
	return [...]string{
		"role", "follower confirmed", "follower dropped", "follower needs a state", "learner admitted", "replica died", "replica is silent",
		"state needed", "granted write permission to", "quorum lost", "quorum reached", "stopped",
		"cancelled the hand-over to", "refused replica", "stalled leader", "false alarm about replica",
	}[k]
}

// Event is one change that is worth a log line.
type Event struct {
	Kind   EventKind
	Peer   rdmaio.NodeID
	Role   Role
	Reason string
}

// maxEvents bounds the events that wait for AppendEvents; older ones are dropped.
const maxEvents = 256

func (n *Node) tell(e Event) {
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

// Counters count what happened to a node.
type Counters struct{ Elections, StepDowns, Prepares, Adopted, Granted, NotFenced, Denied, Dropped, Admitted, HandedOver uint64 }

// PeerStatus is what a node knows about another member.
type PeerStatus struct {
	ID    rdmaio.NodeID
	Alive bool
	Score int // 0 to 15, see Config
	Voter bool
	// State is the progress of this follower towards "confirmed", as its leader sees it: "unknown",
	// "asked", "granted", "reading", "known", "confirmed", "learning" (confirmed, but it does not
	// count yet) or "needs a state".
	State string
	// Lag is how many bytes of the log it lacks: of a confirmed follower the proposed bytes without
	// a completion, of others the bytes that only this node knows to be decided. Unread are the
	// decided bytes that its application has not taken.
	Lag, Unread uint64
	Version     uint64 // its Voters.Version
	// Heard: a heartbeat of it was read. Until then Alive is only assumed.
	Heard bool
}

func (n *Node) peerStatus(p *peer) PeerStatus {
	s := PeerStatus{ID: p.id, Alive: p.alive, Score: p.score, Voter: p.fresh.flags&flagVoter != 0 && n.seated(p.id), Unread: p.fresh.fuo - min(p.fresh.head, p.fresh.fuo)}
	s.Version, s.Heard = p.fresh.version(), p.fresh.counter != 0
	s.State = [...]string{"unknown", "granted", "reading", "known", "confirmed", "needs a state"}[p.state]
	s.Lag = n.fuo.Offset - min(p.fresh.fuo, n.fuo.Offset)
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
	Leader rdmaio.NodeID // as far as known; 0: none
	Voter  bool
	// Epoch is the highest proposal number seen in our log.
	Epoch uint64
	// Reason explains the role: why a leader or candidate stood for leader, why a follower granted
	// write permission to the leader, or why it stopped leading. Without a quorum it begins with
	// that: nothing is decided until enough voters are reachable again.
	Reason    string
	Majority  bool // as far as this node can see, a majority of the voters is alive
	Confirmed []rdmaio.NodeID
	Successor rdmaio.NodeID // the member that a leader is handing over to; 0: none
	Peers     []PeerStatus
	// FUO and Applied are positions in the log, End the end of what a leader has proposed.
	FUO, Applied Position
	End          uint64
	Counters     Counters
	Changes      Changes
	// Patience is how long a replica may stand still before this node regards it as failed.
	Patience time.Duration
	// SuspectAfter is the same for the leader: Config.SuspectAfter as adapted, at most Patience.
	SuspectAfter time.Duration
	// FalseAlarms counts the suspected leaders that continued within Patience.
	FalseAlarms uint64
}

// Status returns a copy; it allocates.
func (n *Node) Status() Status {
	s := Status{
		Role: n.role, Voter: n.votes(), Epoch: load(n.log.region, wordMinProposal), Reason: n.reason, FUO: n.fuo, Applied: n.applied,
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
	if n.noQuorum {
		voters, learners, _ := n.living()
		s.Reason = fmt.Sprintf("no quorum: %s; %s", n.census(voters, learners), n.reason)
	}
	switch {
	case n.role == Leader:
		s.Leader, s.End = n.cfg.Local, n.lead.end.Offset
		if n.lead.successor != nil {
			s.Successor = n.lead.successor.id
		}
	case n.holder != 0 && n.holder != n.cfg.Local && n.byID[n.holder].alive:
		s.Leader = n.holder
	}
	return s
}

// CaughtUp tells whether this node is the leader and its application has taken an entry that was
// proposed in this leadership. Then it has also taken everything that earlier leaders decided, and
// may answer clients. An entry counts as taken at the next call of Next. A new leader has to
// propose an entry: without one, CaughtUp stays false.
func (n *Node) CaughtUp() bool { return n.role == Leader && n.applied.Index > n.lead.before }

// Standing tells whether this node is a candidate.
func (n *Node) Standing() bool { return n.role == Candidate }

// Leading tells whether this node is the leader.
func (n *Node) Leading() bool { return n.role == Leader }

// Begun tells whether this node's log has, or ever had, an entry, decided or not. A node without
// one knows nothing that a majority may have decided.
func (n *Node) Begun() bool {
	return n.cfg.Learner || n.scan.Offset > 0 || n.fuo.Offset > 0 || n.lead.end.Offset > 0
}

// Seen is the latest incarnation of the member that this node has met, also if that is dead; 0:
// none.
func (n *Node) Seen(id rdmaio.NodeID) uint64 {
	if p := n.byID[id]; p != nil {
		return max(p.seen, p.log.PeerIncarnation())
	}
	return 0
}
