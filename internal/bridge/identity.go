package bridge

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"exchange/internal/records"
)

// A bridge reads one cluster: that of its stream's last message, or else that of Options, or else
// the one that answers. A restore gives a cluster a new id. The bridge follows it if most replicas
// have that id, because the entries' checksums then show whether the log is the same.

// clusterHeader has the id of a message's cluster.
const clusterHeader = "Exchange-Cluster"

// otherCluster is the refusal of an answer from another cluster.
type otherCluster struct {
	error
	id       string
	restored bool
}

// cluster is the id of the cluster that is read; empty: not known yet.
func (s *source) cluster() string { return *s.clusterID.Load() }

// checkCluster refuses the answer of another cluster. The first answer says which one is read, if
// nothing else has.
func (s *source) checkCluster(h *records.Head) error {
	own := s.cluster()
	switch {
	case s.Cluster != "" && h.Cluster != s.Cluster:
		return refusal{fmt.Errorf("it belongs to the cluster %q, not to %q", h.Cluster, s.Cluster)}
	case own != "" && h.ClusterID != "" && h.ClusterID != own:
		return refusal{otherCluster{fmt.Errorf("it belongs to the cluster with the id %s, and the bridge or its stream to %s", h.ClusterID, own),
			h.ClusterID, !h.History.IsZero()}}
	}
	s.clusterID.Store(new(cmp.Or(own, h.ClusterID)))
	return nil
}

// followRestore takes the id of a restored cluster that has answered at most addresses of a round,
// if the present cluster has answered at none. A host may be lost, which is often why one restores.
func (s *source) followRestore(r *round) bool {
	if 2*len(r.restored) <= len(s.addresses) || r.leader != "" || len(r.gaps) > 0 || len(slices.Compact(r.restored)) != 1 {
		return false
	}
	s.notices.note("most replicas belong to a restored cluster with the id %s, and no longer to %s; the bridge compares the log", r.restored[0], s.cluster())
	s.clusterID.Store(&r.restored[0])
	return true
}

// chooseCluster makes sure that the bridge does not take the cluster that happens to answer first.
func (s *source) chooseCluster(ctx context.Context) error {
	if s.cluster() != "" || len(s.Replicas) == 1 {
		return nil
	}
	found := map[string]string{}
	for _, address := range s.Replicas {
		probe := newSource(s.Options, s.notices)
		_ = probe.get(ctx, address, records.Request{Ask: records.AskDays, Entry: 1}, func(*records.Head, *bufio.Reader) error { return nil })
		if id := probe.cluster(); id != "" { // one that is away is checked when it answers
			found[id] = fmt.Sprintf("%s at %s", id, address)
			s.clusterID.Store(&id)
		}
	}
	if len(found) > 1 {
		return usagef("it is not clear which cluster is meant: there are the ids %s. Name the replicas of one cluster",
			strings.Join(slices.Sorted(maps.Values(found)), " and "))
	}
	return nil
}
