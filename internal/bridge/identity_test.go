package bridge

import (
	"testing"
	"time"
)

// The bridge passes over a replica of another cluster, and does not choose between two clusters.
func TestReadsOneCluster(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(20)
	s.sync()
	other := newVenue(t, firstMorning.Add(-time.Hour))
	other.trade(40)
	other.sync()
	stranger := other.replica()
	s.replica.clusterID, stranger.clusterID = "aa", "bb"
	s.options.Replicas = []string{stranger.URL, s.replica.URL}
	s.start().fails("it is not clear which cluster is meant")

	s.options.ClusterID = "aa"
	b := s.start()
	s.equal("all")
	b.stop()

	s.options.ClusterID = "" // the stream has the id now
	s.trade(20)
	b = s.start()
	s.equal("all")
	b.stop()

	s.options.Replicas = []string{stranger.URL}
	s.start().fails("it belongs to the cluster with the id bb, and the bridge or its stream to aa")
}
