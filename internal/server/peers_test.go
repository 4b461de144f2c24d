package server

import (
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
)

// answerOf returns the answer that r would get if it asked another replica for its state hash. That
// other replica runs the newest release, with the configuration cfg.
func answerOf(r *Replica, cfg *config.Config) *replicaapi.StateHash {
	hashes := peers.NewHashes(1)
	hashes.Store(1, 0)
	hashes.Publish()
	answer, _ := peers.New(peers.Replica{Config: cfg, Plan: peers.PlanOf(cfg), Hashes: hashes}).Answer(1, r.plan.Hash)
	answer.Wall = 0 // the tests use their own clocks
	return answer
}

// A replica that has died may return with an older program, as in a rollback. So the cluster
// version must not be raised meanwhile.
func TestTheVersionWaitsForAReplicaThatIsAway(t *testing.T) {
	r := bareReplica(transferConfig())
	r.loop, r.peers = idleLoop{}, peers.New(r.forPeers())
	for id := 2; id <= 3; id++ {
		r.peers.Learn(id, answerOf(r, r.cfg), time.Now())
	}
	if known := r.peers.KnownByAll(); known != book.NewestVersion {
		t.Fatalf("all know version %d", known)
	}
	r.notice(consensus.Event{Kind: consensus.PeerDied, Peer: 2})
	if r.peers.KnownByAll() != 0 {
		t.Errorf("version %d may come into effect", r.peers.KnownByAll())
	}
}

// idleLoop is a loop that has applied no entry.
type idleLoop struct{ loop }

func (idleLoop) Progress() replica.Progress { return replica.Progress{} }

// A leader of release 2.0.0 keeps an older cluster version while a member is down.
func TestAFollowerServesNoClientsBelowTheLowestVersion(t *testing.T) {
	r := bareReplica(transferConfig())
	for _, version := range []int{peers.LowestVersion - 1, peers.LowestVersion} {
		r.Apply(new(r.leader.Raise(version)).AppendTo(nil))
		if inEffect, own := r.Streaming(); !inEffect || own != (version == peers.LowestVersion) {
			t.Errorf("version %d has streams: %v; this replica wants one: %v", version, inEffect, own)
		}
	}
}
