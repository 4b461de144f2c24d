package health

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"exchange/internal/replicaapi"
)

// Survey is the whole cluster at one moment.
type Survey struct {
	Replicas []ReplicaStatus `json:"replicas"`
	Leader   int             `json:"leader"` // 0: nobody leads
	// CommonIndex is the greatest command index that all answering replicas have applied, and
	// Hashes their state hashes there.
	CommonIndex uint64         `json:"common_index"`
	Hashes      map[int]string `json:"hashes"`
	Agree       bool           `json:"agree"`
	// HashRefused is the reason why a replica has shown its status, but refused its state hash.
	HashRefused string `json:"hash_refused,omitempty"`
}

// ReplicaStatus is one replica's answer, or why there is none.
type ReplicaStatus struct {
	ID    int    `json:"id"`
	Error string `json:"error,omitempty"`
	// nobody listens at its address: the process has ended
	Down bool `json:"down,omitempty"`
	// Unknown is true if the replica could not be asked, and may be running.
	Unknown bool `json:"unknown,omitempty"`
	// Refused is true if the reason for Unknown is a certificate or a login.
	Refused bool `json:"refused,omitempty"`
	// it is a member without a vote, as it says itself or the others say
	NonVoter bool `json:"non_voter,omitempty"`
	// another cluster answers at its address
	Foreign bool `json:"foreign,omitempty"`
	// it runs, and has no status yet
	Starting bool `json:"starting,omitempty"`
	// it runs, and is not part of a cluster yet: what it waits for
	Waits  string             `json:"waits,omitempty"`
	Status *replicaapi.Status `json:"status,omitempty"`
}

// NewSurvey finds the leader and the non-voters in the replicas' answers. It compares no hashes.
func NewSurvey(replicas []ReplicaStatus) Survey {
	s := Survey{Replicas: replicas, Hashes: map[int]string{}, Agree: true}
	s.refuseMixed()
	s.markNonVoters()
	first := true
	for id, st := range s.Answers() {
		if st.Role == "leader" && (st.Serving || st.Clock.Closed) && (s.Leader == 0 || leadsLater(st, s.Status(s.Leader))) {
			s.Leader = id
		}
		if st.Role != "learner" && (first || st.Commands < s.CommonIndex) {
			s.CommonIndex, first = st.Commands, false
		}
	}
	return s
}

// refuseMixed takes all answers out of a survey in which several clusters have answered.
func (s *Survey) refuseMixed() {
	var name, id string
	mixed := false
	for _, st := range s.Answers() {
		name, id = cmp.Or(name, st.Cluster), cmp.Or(id, st.ClusterID)
		mixed = mixed || st.Cluster != name || st.ClusterID != "" && st.ClusterID != id
	}
	for i, r := range s.Replicas {
		if mixed && r.Status != nil {
			s.Replicas[i] = ReplicaStatus{ID: r.ID, Foreign: true, Error: fmt.Sprintf("it is not clear which cluster is meant: "+
				"this replica belongs to %q with the id %s, and others do not", r.Status.Cluster, cmp.Or(r.Status.ClusterID, "unknown"))}
		}
	}
}

// leadsLater compares two replicas that both say they lead. Terms begin anew in each history.
func leadsLater(a, than *replicaapi.Status) bool {
	return cmp.Or(cmp.Compare(a.ContinuedAt, than.ContinuedAt), cmp.Compare(a.Epoch, than.Epoch)) > 0
}

// markNonVoters also marks those that do not answer.
func (s *Survey) markNonVoters() {
	for i := range s.Replicas {
		r := &s.Replicas[i]
		if r.Status != nil {
			r.NonVoter = r.Status.NonVoter
			continue
		}
		for _, st := range s.Answers() {
			r.NonVoter = r.NonVoter || slices.Contains(st.NonVoters, r.ID)
		}
	}
}

// Answers yields the id and the status of each replica that has answered.
func (s *Survey) Answers() iter.Seq2[int, *replicaapi.Status] {
	return func(yield func(int, *replicaapi.Status) bool) {
		for _, r := range s.Replicas {
			if r.Status != nil && !yield(r.ID, r.Status) {
				return
			}
		}
	}
}

// Status is the answer of a replica, nil if there is none.
func (s *Survey) Status(id int) *replicaapi.Status {
	for _, r := range s.Replicas {
		if r.ID == id {
			return r.Status
		}
	}
	return nil
}

// FeedAlarm tells that a replica saw another one with another feed, or that its own makes no books.
func (s *Survey) FeedAlarm() bool {
	return slices.ContainsFunc(s.Replicas, func(r ReplicaStatus) bool { return r.Status != nil && r.Status.Feed.Alarm() })
}

// ClusterID is the id that the answers of a survey have; empty: none has one.
func (s *Survey) ClusterID() (id string) {
	for _, st := range s.Answers() {
		id = cmp.Or(id, st.ClusterID)
	}
	return id
}
