package bridge

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/bridge/natstest"
	"exchange/internal/records"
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

// A restored cluster has a new id. The bridge follows it although one of three hosts is down.
func TestFollowsARestoreWithoutOneHost(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.trade(2)
	s.sync()
	s.replica.clusterID = "aa"
	b := s.start()
	s.equal("all")
	b.stop()

	s.decide(book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: uint64(s.now.UnixNano())})
	restored := records.History{Command: s.market.Index(), Began: s.now.Add(-time.Millisecond)}
	s.trade(1)
	s.options.Replicas = nil
	for i := range 3 {
		r := s.venue.replica()
		r.clusterID, r.history, r.histories = "bb", restored.Began, []records.History{restored}
		s.options.Replicas = append(s.options.Replicas, r.URL)
		if i == 0 {
			r.stop()
		}
	}
	before := s.stream().CachedInfo().State.Msgs
	s.start()
	natstest.Await(t, "the events of the restored cluster", func() error {
		return unless(s.stream().CachedInfo().State.Msgs > before, "they are missing")
	})
}
