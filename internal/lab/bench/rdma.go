package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"exchange/internal/config"
	"exchange/internal/localcluster"
	"exchange/internal/logon"
	"exchange/internal/server"
	"exchange/rdmaio"
	"exchange/rdmaio/shm"
)

// RDMAOptions says what to measure of one-sided memory.
type RDMAOptions struct {
	Setup
	Ops   int // samples of each size; 0: as many as take some seconds
	Moves int // changes of permission, each with a running and with a stopped writer
}

// Sizes of the writes that are measured, bytes.
var rdmaSizes = []int{64, 256, 1024}

const (
	rdmaRegion = 4 << 20 // as long as a replica's log by default: what is written to
	rdmaRound  = 2_000   // operations before the other side has its turn
	// rdmaStretch is how many are done between two looks at the clock where its cost must not
	// count; more, and a stretch would seldom go undisturbed.
	rdmaStretch = 50
	// Samples of each size where none are asked for.
	opsInMemory    = 200_000
	opsOverNetwork = 20_000
)

// rdmaRegions are the regions of each process, by protection domain, in bytes; the permission to
// write is moved for each.
var rdmaRegions = [2]int{rdmaRegion, 16 << 20}

// RDMA measures writes to two peers until both are complete, and what it costs to move the
// permission to write.
//
//  1. Two other processes are started, each with its regions and a loop that looks at it every 50
//     µs, as a follower does.
//  2. Rounds of writes and rounds of the floor take turns.
//  3. A third process writes as fast as it can to one of the two, which moves the permission from
//     it and back; then the same while it is stopped.
func RDMA(ctx context.Context, o RDMAOptions) (*Report, error) {
	dir, err := tempDir("")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	r := newReport("rdma", o.Setup, 3)
	b := &rdmaBench{o: o, dir: dir, report: r}
	defer b.stop()
	if err := b.start(ctx); err != nil {
		return nil, err
	}
	for _, size := range rdmaSizes {
		if err := b.writes(ctx, size); err != nil {
			return nil, err
		}
	}
	if err := b.moves(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

type rdmaBench struct {
	o      RDMAOptions
	dir    string
	report *Report
	// by id: 2 and 3 own what is written, 4 is the writer whose permission is taken
	peers processes
	self  *rdmaSide
	floor floor
}

// start brings up the other processes and waits until all pairs are ready.
func (b *rdmaBench) start(ctx context.Context) (err error) {
	if b.o.Ops == 0 {
		b.o.Ops = opsOverNetwork
		if b.o.Provider == "shm" {
			b.o.Ops = opsInMemory
		}
	}
	members, err := newMembers(b.o.Provider, b.dir, 4)
	if err != nil {
		return err
	}
	for id := 2; id <= 4; id++ {
		b.peers[id], err = b.o.startMember(rdmaCommand, member{Config: members, ID: id})
		if err != nil {
			return err
		}
	}
	b.self, err = newRDMASide(member{Config: members, ID: 1})
	if err != nil {
		return err
	}
	if err := b.self.waitReady(ctx); err != nil {
		return err
	}
	for id := 2; id <= 4; id++ {
		if _, err := b.peers[id].ask("ready"); err != nil {
			return err
		}
	}
	for id := 2; id <= 3; id++ {
		if _, err := b.peers[id].ask("grant 0 1"); err != nil {
			return err
		}
	}
	b.floor, err = b.openFloor()
	return err
}

func (b *rdmaBench) openFloor() (floor, error) {
	if p, ok := b.self.provider.(plainWriter); ok {
		write, err := p.PlainWrites([2]rdmaio.QueuePair{b.self.pairs[0][2], b.self.pairs[0][3]}, b.self.local)
		return &plainFloor{write: write}, err
	}
	if b.o.Provider != "shm" {
		return newEchoFloor(&b.peers)
	}
	mem, err := sharedFiles(&b.peers, "watch", b.dir, func(path string) ([]byte, error) { return mapFile(path, rdmaRegion) })
	return &copyFloor{mem: mem, src: make([]byte, 4096)}, err
}

// writes measures one size: samples with a look at the clock around each, and stretches without for
// the rate.
func (b *rdmaBench) writes(ctx context.Context, size int) error {
	ours, floors := newSamples(), newSamples()
	oursTogether, floorsTogether := newSamples(), newSamples() // the times of whole stretches
	for range 2 * rdmaRegion / 1024 {                          // no page is new later
		if err := b.self.writeBoth(1024); err != nil {
			return err
		}
		if b.o.Provider != "shm" {
			break
		}
	}
	start := time.Now()
	for done := 0; done < b.o.Ops; done += rdmaRound {
		if err := ctx.Err(); err != nil {
			return err
		}
		for _, side := range []struct {
			op            func(size int) error
			to, stretches *samples
		}{{b.self.writeBoth, ours, oursTogether}, {b.floor.both, floors, floorsTogether}} {
			for range rdmaRound {
				from := time.Since(start)
				if err := side.op(size); err != nil {
					return err
				}
				side.to.record(int64(time.Since(start) - from))
			}
			for range rdmaRound / rdmaStretch {
				from := time.Since(start)
				for range rdmaStretch {
					if err := side.op(size); err != nil {
						return err
					}
				}
				took := time.Since(start) - from
				side.to.stretch(rdmaStretch, took)
				side.stretches.record(int64(took))
			}
		}
	}
	params := map[string]any{"bytes": size}
	f, g := ours.figure("write_two_peers", params), floors.figure("floor_two_peers", params)
	b.report.Figures, b.report.Floors = append(b.report.Figures, f), append(b.report.Floors, g)
	load := fmt.Sprintf("Medians of %d bytes", size)
	b.report.ratio(fmt.Sprintf("write_over_floor_p50_%d", size), f.P50, g.P50, load, "a write to two peers", "the baseline")
	b.report.ratio(fmt.Sprintf("write_over_floor_without_clock_%d", size), oursTogether.median(), floorsTogether.median(),
		load, "without the cost of the clock, the write", "the baseline")
	return nil
}

// moves measures how long the owner takes to move the permission from a writer to another process.
func (b *rdmaBench) moves(ctx context.Context) error {
	for region, size := range rdmaRegions {
		for _, writer := range []string{"running", "stopped"} {
			s := newSamples()
			for range b.o.Moves {
				if err := ctx.Err(); err != nil {
					return err
				}
				ns, err := b.move(region, writer == "stopped")
				if err != nil {
					return fmt.Errorf("move the permission from a %s writer: %w", writer, err)
				}
				s.record(ns)
			}
			b.report.Figures = append(b.report.Figures, s.figure("move_permission", map[string]any{"writer": writer, "region_bytes": size}))
		}
	}
	return nil
}

// move gives process 4 the right to write to a region of process 2, lets it write, and takes it
// away again in favour of this process.
func (b *rdmaBench) move(region int, stopped bool) (int64, error) {
	owner, writer := b.peers[2], b.peers[4]
	for _, step := range []struct {
		who  *process
		what string
	}{
		{owner, "revoke %d 1"},
		{owner, "grant %d 4"},
		{writer, "write %d 2"},
		{owner, "busy %d"}, // its memory changes
	} {
		if _, err := step.who.ask(step.what, region); err != nil {
			return 0, err
		}
	}
	if stopped {
		if err := writer.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
			return 0, err
		}
	}
	var ns int64
	err := errors.Join(owner.get(&ns, "move %d 4 1", region), writer.cmd.Process.Signal(syscall.SIGCONT))
	if err == nil {
		_, err = writer.ask("rest")
	}
	return ns, err
}

func (b *rdmaBench) stop() {
	b.peers.end()
	if b.self != nil {
		b.self.provider.Close()
	}
}

// member is the settings of one process of a cluster on this host.
type member struct {
	Config       config.Config
	ID           int
	Incarnation  uint64
	Lead         bool          // it proposes whenever it leads
	SuspectAfter time.Duration // of consensus.Config
}

// newMembers makes a configuration of n members on this host.
func newMembers(provider, dir string, n int) (config.Config, error) {
	c := config.Default()
	c.Cluster, c.Dir, c.Provider, c.Members = "bench", dir, provider, nil
	c.Durability, c.Gateway.Serve = "memory", logon.ServeLeader
	addresses, err := localcluster.FreeAddresses(n)
	for i, address := range addresses {
		c.Members = append(c.Members, config.Member{ID: i + 1, Replication: address})
	}
	return c, err
}

func (s Setup) startMember(command string, m member) (*process, error) {
	return s.start(fmt.Sprint("process ", m.ID), command, m)
}

func (m member) openProvider(watch shm.Watch) (rdmaio.Provider, error) {
	m.Config.ID = m.ID
	return server.OpenProvider(&m.Config, max(m.Incarnation, 1), watch)
}
