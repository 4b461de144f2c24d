package bench

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"exchange/consensus/replica"
	"exchange/internal/localcluster"
)

// DurabilityOptions says what to measure of answers that wait for disks.
type DurabilityOptions struct {
	Setup
	Policies []string // replica.Durability…
	Clients  []int    // at a time, each with one command under way
	Rounds   int
	Time     time.Duration // for each policy and number of clients in a round
	Dir      string        // in which journals are written; empty: that for temporary files
	Progress func(done int)
}

const (
	durabilityMembers = 3
	durabilityBytes   = 64
	// walEngine is the peer: three members in one process, each with a log of
	// github.com/hashicorp/raft-wal.
	walEngine = "hashicorp_raft_wal"
	walNote   = walEngine + " runs three members in one process, joined by channels. Each has a log of its own on the " +
		"same disk as the journals. An answer waits for a majority's sync, as with durability disk"
)

// Durability measures from a command to its answer, by the copies that there are before it: three
// processes, each with its journal, the clients in the leader's. Policies take turns.
func Durability(ctx context.Context, o DurabilityOptions) (*Report, error) {
	dir, err := tempDir(o.Dir)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	b := &durabilityBench{o: o, dir: dir, ours: series[durabilityLoad]{}}
	report := newReport("durability", o.Setup, durabilityMembers)
	if o.WithPeers {
		b.raft, err = startRaftPeers(ctx, dir)
		if err != nil {
			return nil, err
		}
		defer b.raft.end()
		report.Notes = append(report.Notes, walNote)
	}
	done := 0
	for range o.Rounds {
		for _, policy := range o.Policies {
			if err := b.round(ctx, policy); err != nil {
				return nil, fmt.Errorf("durability %s: %w", policy, err)
			}
			done++
			o.Progress(done)
		}
		if err := b.peerRound(); err != nil {
			return nil, err
		}
	}
	return report, b.figures(report)
}

type durabilityBench struct {
	o    DurabilityOptions
	dir  string
	runs int
	ours series[durabilityLoad]
	raft *raftPeers // nil: not asked for
}

type durabilityLoad struct {
	policy  string
	clients int
}

// round starts a cluster and lets all numbers of clients execute commands.
func (b *durabilityBench) round(ctx context.Context, policy string) error {
	b.runs++
	dir := fmt.Sprintf("%s/%d", b.dir, b.runs)
	addresses, err := localcluster.FreeAddresses(2 * durabilityMembers)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var members processes
	defer members.end()
	for id := 1; id <= durabilityMembers; id++ {
		settings := durabilitySettings{id, b.o.Provider, policy, dir, addresses}
		members[id], err = b.o.start(fmt.Sprint("process ", id), durabilityCommand, settings)
		if err != nil {
			return err
		}
	}
	for _, clients := range b.o.Clients {
		h, err := b.execute(ctx, members[1:durabilityMembers+1], clients)
		for changes := 0; err != nil && changes < 5; changes++ { // on a busy machine another one may lead
			h, err = b.execute(ctx, members[1:durabilityMembers+1], clients)
		}
		if err != nil {
			return err
		}
		b.ours.of(durabilityLoad{policy, clients}).add(&samples{h: h, ops: h.TotalCount(), busy: b.o.Time})
	}
	return nil
}

// execute lets clients of the leader execute commands.
func (b *durabilityBench) execute(ctx context.Context, members []*process, clients int) (*hdrhistogram.Histogram, error) {
	var leader *process
	if err := poll(ctx, "a leader", func() (leads bool, err error) {
		for i := 0; i < len(members) && !leads && err == nil; i++ {
			leader = members[i]
			err = leader.get(&leads, "leads")
		}
		return leads, err
	}); err != nil {
		return nil, err
	}
	var histogram []byte
	if err := leader.get(&histogram, "execute %d %d", clients, b.o.Time); err != nil {
		return nil, err
	}
	return hdrhistogram.Decode(histogram)
}

// peerRound has the peer execute as many commands as it does in about the same time.
func (b *durabilityBench) peerRound() error {
	if b.raft == nil {
		return nil
	}
	for _, clients := range b.o.Clients {
		for count, began := clients, (time.Time{}); began.IsZero() || time.Since(began) < b.o.Time; count *= 2 {
			if _, err := b.raft.process.ask("round %s %d %d %d", walEngine, durabilityBytes, clients, count); err != nil {
				return err
			}
			if began.IsZero() { // it had to start
				began = time.Now()
			}
		}
	}
	return nil
}

// figures puts the distributions into the report, and the peer's as a part of those of durability
// disk.
func (b *durabilityBench) figures(to *Report) error {
	for _, clients := range b.o.Clients {
		var disk, peer Figure
		for _, policy := range b.o.Policies {
			f := b.ours[durabilityLoad{policy, clients}].figure("command_to_answer",
				with{"durability": policy, "clients": clients, "bytes": durabilityBytes})
			to.Figures = append(to.Figures, f)
			if policy == replica.DurabilityDisk {
				disk = f
			}
		}
		if b.raft == nil {
			continue
		}
		if err := b.raft.process.get(&peer, "figure %s %d %d", walEngine, durabilityBytes, clients); err != nil {
			return err
		}
		to.Peers = append(to.Peers, peer)
		load := fmt.Sprintf("With %d in flight", clients)
		to.ratio(fmt.Sprintf("%s_over_disk_p50_%d", walEngine, clients), peer.P50, disk.P50, load,
			"at p50 "+walEngine, "durability disk")
		to.ratio(fmt.Sprintf("disk_over_%s_rate_%d", walEngine, clients), peer.pace(), disk.pace(), load,
			"for the same number of commands "+walEngine, "durability disk")
	}
	return nil
}
