package drill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/wait"
)

// diskScenarios are about what replicas keep on disk. In those of one replica it is a follower, and
// the leader stays.
var diskScenarios = []Scenario{
	{
		Name: "power-cut", Short: "all replicas lose their power at once, with what their disks have not synced, and start again",
		disks: true, whole: true,
		strike: (*scene).cutPower,
		within: func(r *Report) *Distribution { return &r.StartToFirstDecision },
	},
	{
		Name: "full-restart", Short: "all replicas are stopped with SIGTERM, and start again",
		whole:  true,
		strike: func(s *scene, _ context.Context, _ int) (int64, error) { return s.restartAll(s.own.Terminate) },
		within: func(r *Report) *Distribution { return &r.StartToFirstDecision },
	},
	{
		Name: "rolling-restart", Short: "a rolling restart, the leader last, as for an upgrade",
		steady: true, inTurn: true,
		strike: (*scene).restartInTurn,
	},
	{
		Name: "follower-restart", Short: "kill -9 of a follower, which starts again from its disk",
		steady: true,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) {
			return s.withFollower(leader, func(int) error { return nil })
		},
	},
	{
		Name: "disk-full", Short: "a follower's disk is full: it stops and says why; with free space it starts again",
		disks: true, steady: true,
		strike: (*scene).fillDisk,
	},
	{
		Name: "slow-disk", Short: "a follower's disk takes 100 ms longer for each sync, for a second",
		disks: true, steady: true, harmless: true,
		strike: (*scene).slowDisk,
	},
	{
		Name: "corrupt-journal", Short: "one bit in the middle of a stopped follower's journal changes: it starts, and repairs that from the others",
		steady: true,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) {
			return s.withFollower(leader, s.damageRecord)
		},
		mend: func(s *scene, _ int) error { return s.wasRepaired() },
	},
	{
		Name: "corrupt-snapshot", Short: "one bit in a stopped follower's newest snapshot changes: it starts without that",
		steady: true,
		market: withSnapshots,
		strike: func(s *scene, _ context.Context, leader int) (int64, error) {
			return s.withFollower(leader, s.damageSnapshot)
		},
	},
	{
		Name: "journal-loss", Short: "journals of running replicas are damaged or deleted, also all at once; after the repair, all lose their power",
		disks: true, onlyDisk: true, steady: true, inTurn: true, variants: len(journalLosses),
		strike: (*scene).loseJournals,
	},
}

// cut ends a replica as a power cut does: its disk loses what was not synced with the process.
func (s *scene) cut(id int) error {
	_, err := s.cluster.Kill(id, true)
	return err
}

// cutPower cuts all replicas off while their disks are slow: then there is always something that no
// disk has, and that must not have been acknowledged.
func (s *scene) cutPower(ctx context.Context, _ int) (int64, error) {
	ask := func(request string) error {
		return forEach(func(id int) error { return s.own.AskDisk(id, request) }, s.all()...)()
	}
	if err := ask("slow 20ms"); err != nil {
		return 0, err
	}
	wait.Sleep(ctx, slowBeforeCut)
	return s.restartAll(func(id int) error {
		err := s.cut(id)
		if id == s.o.Cluster.Replicas {
			err = errors.Join(err, ask(""))
		}
		return err
	})
}

// slowBeforeCut is how long disks are slow before the power is cut.
const slowBeforeCut = 100 * time.Millisecond

// stopPatience bounds the wait for a replica that was asked to stop.
const stopPatience = 10 * time.Second

func (s *scene) ended(id int) error { return s.cluster.Ended(id, stopPatience) }

// restartAll ends every replica at the same time, and starts them when all are gone. It gives the
// moment at which it began.
func (s *scene) restartAll(end func(id int) error) (at int64, err error) {
	at, all := cluster.Monotonic(), s.all()
	return at, inOrder(forEach(end, all...), forEach(s.ended, all...), forEach(s.cluster.Restart, all...))
}

// restartInTurn stops and starts each replica, and waits until it votes again.
func (s *scene) restartInTurn(ctx context.Context, leader int) (at int64, err error) {
	at = cluster.Monotonic()
	for i := range s.o.Cluster.Replicas {
		id := (leader+i)%s.o.Cluster.Replicas + 1 // the leader last
		if err := (operator{s, ctx}).restart(id); err != nil {
			return 0, err
		}
	}
	return at, nil
}

// follower chooses one to strike.
func (s *scene) follower(leader int) int {
	if r := s.o.Running; r != nil {
		followers := slices.DeleteFunc(r.targets(s.scenario), func(id int) bool { return id == leader })
		s.struck = followers[s.rng.IntN(len(followers))]
		return s.struck
	}
	s.struck = (leader+s.rng.IntN(s.o.Cluster.Replicas-1))%s.o.Cluster.Replicas + 1
	return s.struck
}

// withFollower kills a follower, does something while it is away, and starts it.
func (s *scene) withFollower(leader int, change func(id int) error) (int64, error) {
	id := s.follower(leader)
	at, err := s.cluster.Kill(id, true)
	if err != nil {
		return 0, err
	}
	return at, inOrder(forEach(s.ended, id), forEach(change, id), forEach(s.cluster.Restart, id))
}

func (s *scene) fillDisk(_ context.Context, leader int) (int64, error) {
	id := s.follower(leader)
	at := cluster.Monotonic()
	s.own.Hold(id)
	if err := s.own.AskDisk(id, "full"); err != nil {
		return 0, err
	}
	if err := s.ended(id); err != nil {
		return 0, err
	}
	if said := s.own.LastWords(id); !strings.Contains(said, "no space left") {
		s.unexpected("replica %d stopped with a full disk and did not say so: %s", id, said)
	}
	if err := s.own.AskDisk(id, ""); err != nil {
		return 0, err
	}
	return at, s.cluster.Restart(id)
}

func (s *scene) slowDisk(_ context.Context, leader int) (int64, error) {
	id := s.follower(leader)
	at := cluster.Monotonic()
	err := s.own.AskDisk(id, "slow 100ms")
	time.Sleep(time.Second)
	return at, errors.Join(err, s.own.AskDisk(id, ""))
}

// repairSaid is in the log of a replica that has repaired its journal.
const repairSaid = "the journal was damaged, and is repaired"

// wasRepaired checks that the replica noticed the damage, and has a whole journal.
func (s *scene) wasRepaired() error {
	s.repairs++
	if s.own.Said(repairSaid) < s.repairs {
		s.unexpected("replica %d does not say that it has repaired its journal", s.struck)
	}
	damage, err := s.lacksRecords(s.struck)
	if damage {
		s.unexpected("the journal of replica %d is still damaged", s.struck)
	}
	return err
}

// drillSnapshots is after how many entries a snapshot is saved, so that each run meets a new one.
const drillSnapshots = 200

// withSnapshots is the sample market with frequent snapshots.
func withSnapshots(c *config.Config) {
	cluster.SampleMarket(c)
	c.Journal.SnapshotEntries = drillSnapshots
}

// damageSnapshot changes a bit in a replica's newest snapshot. A replica that has nothing else to
// begin with, because it was too busy to save another one since it took the state of the others,
// starts unharmed: without any beginning it would have to be given an empty directory.
func (s *scene) damageSnapshot(id int) error {
	v, err := journal.Inspect(s.own.Journal(id), journal.Options{})
	if err != nil || len(v.Snapshots()) < 2 && (len(v.Snapshots()) == 0 || v.First().Index > 0) {
		return err
	}
	_, err = s.changeBit(id, ".snapshot")
	return err
}

// lacksRecords reads a replica's whole journal, and tells whether damage has cost records.
func (s *scene) lacksRecords(id int) (bool, error) {
	v, err := journal.Inspect(s.own.Journal(id), journal.Options{})
	if err != nil {
		return false, err
	}
	all, err := v.Verify()
	return slices.ContainsFunc(all, func(d *journal.Damage) bool { return d.Last >= d.First }), err
}

// damageRecord changes one bit in a record in the middle of a replica's newest segment.
func (s *scene) damageRecord(id int) error {
	for {
		undo, err := s.changeBit(id, ".segment")
		if err != nil {
			return err
		}
		if record, err := s.lacksRecords(id); record || err != nil {
			return err
		}
		if err := undo(); err != nil { // that was no record
			return err
		}
	}
}

// unexpected notes that a replica did not do what the scenario says.
func (s *scene) unexpected(format string, args ...any) {
	s.report.Unexpected++
	if len(s.report.Faults) < 10 {
		s.report.Faults = append(s.report.Faults, fmt.Sprintf(format, args...))
	}
}

// changeBit changes a bit near the middle of the newest file of a kind that a replica has on disk.
func (s *scene) changeBit(id int, kind string) (undo func() error, err error) {
	files, err := s.journalFiles(id, kind)
	if err != nil {
		return nil, err
	}
	name := slices.Max(files)
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	used := len(bytes.TrimRight(b, "\x00"))
	at := used/2 + s.rng.IntN(used/8+1)
	write := func(value byte) error {
		f, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		_, err = f.WriteAt([]byte{value}, int64(at))
		return errors.Join(err, f.Close())
	}
	return func() error { return write(b[at]) }, write(b[at] ^ 1<<s.rng.IntN(8))
}
