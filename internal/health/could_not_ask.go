package health

import (
	"fmt"
	"slices"
	"strings"

	"exchange/consensus"
	"exchange/internal/replicaapi"
)

// A replica that a command cannot ask may be trading. An operator who reads that the market is down
// restarts replicas or begins a recovery, so a command says that only if it knows it.

// Refused reports whether a replica could not be asked because of a certificate or a login.
func (s *Survey) Refused() bool {
	return slices.ContainsFunc(s.Replicas, func(r ReplicaStatus) bool { return r.Refused })
}

// followsLeader reports whether a replica that has answered follows another one, in a majority.
func (s *Survey) followsLeader() bool {
	for id, st := range s.Answers() {
		if st.Leader != 0 && st.Leader != id && st.Majority {
			return true
		}
	}
	return false
}

// CouldNotAsk says why a survey may have missed the leader. It returns "" if the survey has found
// the leader, or has seen enough of the cluster to say that there is none.
func (s *Survey) CouldNotAsk() string {
	if s.Leader != 0 {
		return ""
	}
	var voters, unknown consensus.Seats
	cause := ""
	for _, r := range s.Replicas {
		if r.NonVoter {
			continue
		}
		voters = voters.With(r.ID)
		if r.Unknown {
			unknown = unknown.With(r.ID)
		}
		if r.Refused || r.Unknown && cause == "" {
			cause = r.Error
		}
	}
	for id, st := range s.Answers() {
		switch {
		case st.Leader == 0 || !st.Majority:
		case unknown.Has(st.Leader):
			return fmt.Sprintf("could not ask replica %d, which leads according to replica %d: %s", st.Leader, id, cause)
		case !voters.Has(st.Leader):
			return fmt.Sprintf("replica %d does not lead; the leader is replica %d: give its address, or -c FILE", id, st.Leader)
		}
	}
	if unknown == 0 || unknown.Count() < voters.Majority() {
		return ""
	}
	text := fmt.Sprintf("could not ask replica %v, so the market may be trading: %s", unknown, cause)
	if strings.Contains(cause, "tls: ") {
		text += ". Restart no replica: " + replicaapi.CertificateAdvice
	}
	return text
}
