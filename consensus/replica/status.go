package replica

import (
	"exchange/consensus"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// Status is the status of a replica, at most some ms old. GET /v1/replica returns it as JSON.
type Status struct {
	ID          int    `json:"id"`
	Incarnation uint64 `json:"incarnation"`
	Role        string `json:"role"`   // leader, candidate, follower, learner
	Leader      int    `json:"leader"` // as far as this replica knows; 0: none
	// it is the leader and has applied everything that earlier leaders decided
	Current  bool   `json:"current"`
	Voter    bool   `json:"voter"`
	NonVoter bool   `json:"non_voter,omitempty"` // it has no seat, so Voter stays false
	State    bool   `json:"state"`               // false: it waits for the state of another replica
	Majority bool   `json:"majority"`            // a majority of the voters is reachable
	Decided  uint64 `json:"decided_index"`
	Applied  uint64 `json:"applied_index"`
	Reason   string `json:"reason"`

	// Durability is the policy of Config. Stored is the last entry on this replica's disk, Released
	// the last one whose effects may leave this replica, and Held says why later ones may not;
	// empty: they do not wait for longer than usual.
	Durability string `json:"durability"`
	Stored     uint64 `json:"stored_index"`
	Released   uint64 `json:"released_index"`
	Held       string `json:"held"`
	// Durable is the last entry on the disks of as many voters as the policy needs, at least one.
	Durable uint64 `json:"durable_index"`
	// InForce is the policy that the log has decided. LoweredFrom is a stronger one that was in
	// force within the last 24 hours, as far as the running replicas know.
	InForce     string `json:"durability_in_force"`
	LoweredFrom string `json:"durability_lowered_from,omitempty"`
	// Disks is what each replica has on disk: the leader knows all, others only themselves.
	Disks []Disk `json:"disks,omitempty"`

	// MembersVersion is the Version of the list in force here.
	MembersVersion uint64 `json:"members_version,omitempty"`

	// ClusterID is that of Replica.ClusterID. Foreign has a sentence for each member's address at
	// which another cluster answers.
	ClusterID string   `json:"cluster_id,omitempty"`
	Foreign   []string `json:"foreign,omitempty"`

	Turns TurnTimes `json:"turns"`
}

// Disk is what one replica has on disk.
type Disk struct {
	ID     int    `json:"id"`
	Stored uint64 `json:"stored_index"`
}

// Status returns the last published status. Any goroutine may call it.
func (r *Replica) Status() Status {
	if s := r.status.Load(); s != nil {
		status := *s
		status.ClusterID, status.Foreign = r.ClusterID(), r.foreign()
		return status
	}
	number, _ := r.Incarnation()
	return Status{ID: r.cfg.ID, Incarnation: number, Role: "starting", NonVoter: !r.votes(), Reason: r.Waits(), ClusterID: r.ClusterID(), Foreign: r.foreign()}
}

// publish runs on the loop.
func (r *Replica) publish() {
	n := r.node.Status()
	if r.applied.Index > 0 {
		r.firstEntryAt.CompareAndSwap(0, r.now)
	}
	if err := r.unlisted(r.Members()); err != nil {
		n.Reason = err.Error() // it waits to be added
	}
	var inStep consensus.Seats
	for _, p := range n.Peers {
		heard := p.Heard || planted.Bug("a member is connected before it is heard")
		if p.Alive && heard && p.Version == r.members.voting.Version {
			inStep = inStep.With(int(p.ID))
		}
	}
	r.known.inStep.Store(uint32(inStep))
	r.status.Store(&Status{
		ID: r.cfg.ID, Incarnation: r.start.number, Role: n.Role.String(), Leader: int(n.Leader), Current: r.lead.current, Voter: n.Voter,
		State: r.haveState, Majority: n.Majority, Decided: n.FUO.Index, Applied: r.applied.Index, Reason: n.Reason,
		Durability: r.cfg.Durability, Stored: r.node.Stored(rdmaio.NodeID(r.cfg.ID)), Released: min(r.gate.released, r.applied.Index),
		Durable: r.node.Durable(), LoweredFrom: r.gate.lowered(r.now).String(),
		InForce: r.gate.policy.String(), Held: r.held(), Disks: r.disks(), Turns: r.times.recent(),
		NonVoter: !r.node.Seats().Has(r.cfg.ID), MembersVersion: r.members.voting.Version,
	})
}
