package bench

import (
	"context"
	"fmt"
	"path/filepath"
)

// raftPeers is the program of consensus/peers: Go's raft libraries with their logs in memory.
type raftPeers struct{ process *process }

const raftPeersModule = "consensus/peers"

// etcd_raft is three processes, as ours; the others are three members in one.
var raftEngines = []string{"etcd_raft", "etcd_raft_node_in_process", "etcd_raft_in_process", "hashicorp_raft"}

// What a reader of the ratios has to know.
const (
	replicateNote = "etcd_raft is three processes with logs in memory, like the exchange. The exchange's processes share " +
		"memory, and those of etcd_raft are joined by Unix sockets. The other libraries run three members in one " +
		"process, joined by channels: nothing crosses a process border there, and no process can be lost alone"
	failoverNote = "The raft libraries run three members in one process, with the shortest timeouts that they accept. " +
		"Their leader is cut off; the exchange's leader is killed or stopped"
)

// raftFallible are those of them that lose leaders, all in one process.
var raftFallible = []string{"etcd_raft", "hashicorp_raft"}

const (
	// raftShare is the part of our proposals that the libraries are given: they take a hundred
	// times as long.
	raftShare = 20
	// raftEvery is how many of our rounds lie between two of theirs.
	raftEvery = 10
	// raftKills is the part of our kills that each of them is given.
	raftKills = 4
)

func startRaftPeers(ctx context.Context, dir string) (*raftPeers, error) {
	program := filepath.Join(dir, "raft-peers")
	if err := buildPeer(ctx, raftPeersModule, "go", "build", "-o", program, "."); err != nil {
		return nil, err
	}
	p, err := startProgram("the raft libraries' process", program)
	return &raftPeers{p}, err
}

func (r *raftPeers) end() {
	if r != nil {
		r.process.end()
	}
}

// round has each library replicate so many entries.
func (r *raftPeers) round(size, flight, count int) error {
	for _, name := range raftEngines {
		if _, err := r.process.ask("round %s %d %d %d", name, size, flight, count); err != nil {
			return err
		}
	}
	return nil
}

// replicated puts their figures into the report, and ours as a part of theirs.
func (r *raftPeers) replicated(to *Report, size, flight int, ours Figure, load string) error {
	for _, name := range raftEngines {
		var f Figure
		if err := r.process.get(&f, "figure %s %d %d", name, size, flight); err != nil {
			return err
		}
		to.Peers = append(to.Peers, f)
		if flight == 1 {
			key := fmt.Sprintf("%s_over_ours_p50_%d", name, size)
			to.ratio(key, f.P50, ours.P50, load, name, "the exchange")
			to.alias(key, name+"_over_ours_p50")
		}
	}
	return nil
}

// failedOver has each library lose so many leaders.
func (r *raftPeers) failedOver(to *Report, runs int, killed, stopped Figure) error {
	to.Notes = append(to.Notes, failoverNote)
	for _, name := range raftFallible {
		var f Figure
		if err := r.process.get(&f, "failover %s %d", name, runs); err != nil {
			return err
		}
		to.Peers = append(to.Peers, f)
		if killed.Samples > 0 {
			to.ratio(name+"_over_ours_p50", f.P50, killed.P50, "Medians until the next leader's first commit", name, "the exchange")
		}
		if stopped.Samples > 0 {
			to.ratio(name+"_over_ours_stopped_p50", f.P50, stopped.P50, "The same with a stopped leader", name, "the exchange")
		}
	}
	return nil
}
