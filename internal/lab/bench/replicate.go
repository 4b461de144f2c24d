package bench

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/consensus/thread"
)

// ReplicateOptions says what to measure of replication.
type ReplicateOptions struct {
	Setup
	Sizes    []int // of a proposal, bytes
	InFlight []int // proposals under way at a time
	Ops      int   // samples of each
	Progress func(done int)
}

const (
	replicateRound = 2_000
	// replicateStretch is how many operations lie between two looks at the clock where its cost
	// must not count.
	replicateStretch = 50
	// pollEvery is how many proposals the leader makes between two Polls: what a loop does that
	// always has something to propose.
	pollEvery = 16
	// batchCommands of 64 bytes make one proposal where batches are measured, as a gateway's inbox
	// does.
	batchCommands = 256
	batchBytes    = 64
	// handOverEvery is how often another leader is asked to hand over.
	handOverEvery = 50 * time.Millisecond
)

// Replicate measures from a proposal to its being decided, with two followers in processes of their
// own that apply what is decided.
//
//  1. This process leads; the others look at their logs every 50 µs, and at the floor's memory,
//     which is as long, entry by entry too.
//  2. Rounds of proposals take turns with rounds of the floor: two memory copies and a fence.
//  3. So do rounds of Go's raft libraries, if they are asked for.
//  4. Batches: so many commands in one proposal.
func Replicate(ctx context.Context, o ReplicateOptions) (*Report, error) {
	dir, err := tempDir("")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	o.Durability = "memory"
	b := &replicateBench{o: o, report: newReport("replicate", o.Setup, replicateMembers)}
	defer b.stop()
	if o.WithPeers {
		b.report.Notes = append(b.report.Notes, replicateNote)
		b.raft, err = startRaftPeers(ctx, dir)
		if err != nil {
			return nil, err
		}
	}
	if err := b.start(ctx, dir); err != nil {
		return nil, err
	}
	done := 0
	for _, size := range o.Sizes {
		floors := newSamples()
		for i, flight := range o.InFlight {
			ours := newSamples()
			for n := 0; n < o.Ops; n += replicateRound {
				if err := ctx.Err(); err != nil {
					return nil, err
				}
				if err := b.leading(ctx, func() error { return b.round(size, flight, ours) }); err != nil {
					return nil, err
				}
				if i == 0 {
					if err := b.floorRound(size, floors); err != nil {
						return nil, err
					}
				}
				if n/replicateRound%raftEvery == 0 {
					if err := b.raftRound(size, flight); err != nil {
						return nil, err
					}
				}
			}
			f := ours.figure("propose_to_decided", map[string]any{"bytes": size, "in_flight": flight, "replicas": replicateMembers, "processes": replicateMembers})
			b.report.Figures = append(b.report.Figures, f)
			load := fmt.Sprintf("Medians of one proposal of %d bytes at a time", size)
			if i == 0 {
				if flight > 1 {
					load = fmt.Sprintf("Medians of proposals of %d bytes, %d in flight", size, flight)
				}
				g, key := floors.figure("floor_two_peers", with{"bytes": size}), fmt.Sprint("propose_over_floor_p50_", size)
				b.report.Floors = append(b.report.Floors, g)
				b.report.ratio(key, f.P50, g.P50, load, "a commit", "the baseline")
				b.report.alias(key, "propose_over_floor_p50")
			}
			if b.raft != nil {
				if err := b.raft.replicated(b.report, size, flight, f, load); err != nil {
					return nil, err
				}
			}
			done++
			o.Progress(done)
		}
	}
	if err := b.leading(ctx, func() error { return b.batches(ctx) }); err != nil {
		return nil, err
	}
	return b.report, b.leading(ctx, b.lags)
}

const replicateMembers = 3

type replicateBench struct {
	o       ReplicateOptions
	report  *Report
	self    *benchNode
	peers   processes
	floor   floor
	raft    *raftPeers // nil: not asked for
	payload []byte
	now     int64 // that stands in it
	times   []int64
}

func (b *replicateBench) start(ctx context.Context, dir string) (err error) {
	members, err := newMembers(b.o.Provider, dir, replicateMembers)
	if err != nil {
		return err
	}
	b.self, err = newBenchNode(member{Config: members, ID: 1, Incarnation: 1})
	if err != nil {
		return err
	}
	for id := 2; id <= replicateMembers; id++ {
		b.peers[id], err = b.o.startMember(nodeCommand, member{Config: members, ID: id, Incarnation: 1})
		if err != nil {
			return err
		}
	}
	b.payload, b.times = make([]byte, batchCommands*batchBytes), make([]int64, 0, 1<<12)
	if err := b.lead(ctx); err != nil {
		return err
	}
	b.floor, err = b.newFloor(dir)
	return err
}

// lead waits until this process leads both others and has applied all there is. On a busy machine
// another one may take it for dead, and lead: that is asked to hand over.
func (b *replicateBench) lead(ctx context.Context) error {
	began := time.Now()
	for asked := began; ; thread.Nap(followerNap) {
		b.self.turn(false)
		s := b.self.node.Status()
		switch now := time.Now(); {
		case b.self.whole(replicateMembers) && s.Applied.Offset == s.End:
			return nil
		case ctx.Err() != nil || now.Sub(began) > patience:
			return errors.Join(errors.New("this process did not come to lead"), ctx.Err())
		case s.Leader > 1 && now.Sub(asked) > handOverEvery:
			asked = now
			_, _ = b.peers[s.Leader].ask("handover") // if it cannot now, it is asked again
		}
	}
}

// leading does something that only a leader can, again if the lead was lost.
func (b *replicateBench) leading(ctx context.Context, do func() error) error {
	for {
		err := do()
		if !errors.Is(err, consensus.ErrNotLeader) {
			return err
		}
		if err := b.lead(ctx); err != nil {
			return err
		}
	}
}

func (b *replicateBench) newFloor(dir string) (floor, error) {
	if b.o.Provider != "shm" {
		return newEchoFloor(&b.peers)
	}
	logs, err := sharedFiles(&b.peers, "floorlog", dir, openFloorLog)
	return &logFloor{logs: logs, src: make([]byte, 1<<12)}, err
}

func (b *replicateBench) stop() {
	b.raft.end()
	b.peers.end()
	if b.self != nil {
		b.self.provider.Close()
	}
}

// propose proposes size bytes, waiting while the log is full. now goes with it where followers are
// to tell how far they lag, 0 otherwise.
func (b *replicateBench) propose(size int, now int64) error {
	// a payload that stands there already costs the copy less than one that was just written
	if now != b.now {
		b.now = now
		binary.NativeEndian.PutUint64(b.payload, uint64(now))
	}
	for {
		switch _, err := b.self.node.Propose(b.payload[:size]); err {
		case nil:
			return nil
		case consensus.ErrBusy:
			b.self.node.Poll(replica.Now())
		default:
			return err
		}
	}
}

// decided waits for so many proposals to be decided.
func (b *replicateBench) decided(count int, each func()) error {
	for count > 0 {
		if _, ok := b.self.node.Next(); ok {
			count--
			each()
			continue
		}
		if !b.self.node.Leading() {
			return consensus.ErrNotLeader
		}
		b.self.node.Poll(replica.Now())
	}
	return nil
}

// round is so many proposals in groups of flight, each sample with a look at the clock at both
// ends, and stretches without.
func (b *replicateBench) round(size, flight int, to *samples) error {
	start := time.Now()
	for done := 0; done < replicateRound; done += flight {
		if done%pollEvery < flight {
			b.self.node.Poll(replica.Now())
		}
		b.times = b.times[:0]
		for range flight {
			b.times = append(b.times, int64(time.Since(start)))
			if err := b.propose(size, 0); err != nil {
				return err
			}
		}
		i := 0
		if err := b.decided(flight, func() {
			to.record(int64(time.Since(start)) - b.times[i])
			i++
		}); err != nil {
			return err
		}
	}
	for range replicateRound / replicateStretch {
		from := time.Since(start)
		for done := 0; done < replicateStretch; done += flight {
			for range flight {
				if err := b.propose(size, 0); err != nil {
					return err
				}
			}
			if err := b.decided(flight, func() {}); err != nil {
				return err
			}
		}
		to.stretch(int64((replicateStretch+flight-1)/flight*flight), time.Since(start)-from)
		b.self.node.Poll(replica.Now())
	}
	return nil
}

func (b *replicateBench) floorRound(size int, to *samples) error {
	if f, ok := b.floor.(*logFloor); ok {
		f.settle()
	}
	start := time.Now()
	for range replicateRound {
		from := time.Since(start)
		if err := b.floor.both(size); err != nil {
			return err
		}
		to.record(int64(time.Since(start) - from))
	}
	return nil
}

// raftRound has the raft libraries do their share, and shows our followers meanwhile that their
// leader lives.
func (b *replicateBench) raftRound(size, flight int) error {
	if b.raft == nil {
		return nil
	}
	done := make(chan error, 1)
	go func() { done <- b.raft.round(size, flight, replicateRound*raftEvery/raftShare) }()
	for {
		select {
		case err := <-done:
			return err
		default:
			b.self.turn(false)
			thread.Nap(time.Millisecond)
		}
	}
}

// batches measures commands that go together.
func (b *replicateBench) batches(ctx context.Context) error {
	s := newSamples()
	start := time.Now()
	for n := 0; n < b.o.Ops/16; n++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		from := time.Since(start)
		if err := b.propose(batchCommands*batchBytes, 0); err != nil {
			return err
		}
		if err := b.decided(1, func() {}); err != nil {
			return err
		}
		took := time.Since(start) - from
		s.record(int64(took))
		s.stretch(batchCommands, took)
		b.self.node.Poll(replica.Now())
	}
	b.report.Figures = append(b.report.Figures, s.figure("propose_to_decided", map[string]any{"bytes": batchBytes, "commands_in_a_proposal": batchCommands, "replicas": replicateMembers, "processes": replicateMembers}))
	return nil
}

// lags measures how far behind the leader followers apply: from a proposal to its being applied
// there, one every 100 µs.
func (b *replicateBench) lags() error {
	for id := 2; id <= replicateMembers; id++ {
		if _, err := b.peers[id].ask("lag"); err != nil { // forgets what was before
			return err
		}
	}
	for range lagProposals {
		if err := b.propose(batchBytes, replica.Now()); err != nil {
			return err
		}
		for end := replica.Now() + int64(lagEvery); replica.Now() < end; {
			b.self.turn(false)
			thread.Nap(lagEvery / 10)
		}
	}
	for id := 2; id <= replicateMembers; id++ {
		f := Figure{Params: with{"follower": id}}
		if err := b.peers[id].get(&f, "lag"); err != nil {
			return err
		}
		b.report.Figures = append(b.report.Figures, f)
	}
	return nil
}

const (
	lagProposals = 5_000
	lagEvery     = 100 * time.Microsecond
)
