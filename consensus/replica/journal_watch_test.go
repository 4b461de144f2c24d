package replica

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"exchange/consensus/journal"
)

// journalFile returns the path of a journal's newest file with the given suffix, or its oldest.
func journalFile(t *testing.T, dir, suffix string, newest bool) string {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(dir, "*"+suffix))
	if len(names) == 0 {
		t.Fatalf("%s has no file *%s", dir, suffix)
	}
	if newest {
		return slices.Max(names)
	}
	return slices.Min(names)
}

// replaceByCopy gives a file's name to a copy of the file.
func replaceByCopy(name string) error {
	b, err := os.ReadFile(name)
	return errors.Join(err, os.WriteFile(name+".copy", b, 0o600), os.Rename(name+".copy", name))
}

// newWatchedCluster starts a cluster of the given size, whose journals have at least two segments.
func newWatchedCluster(t *testing.T, size int, change func(*Config)) (c *trio, all []int) {
	c = newTrio(t, func(cfg *Config) {
		cfg.SnapshotFailed = func(err error) { t.Logf("replica %d: %v", cfg.ID, err) } // files are missing
		change(cfg)
	})
	c.members, all = c.members[:size], []int{1, 2, 3}[:size]
	c.start(all...)
	c.execute(50)
	c.restartAll(all)
	c.execute(50)
	return c, all
}

// restartAll restarts the cluster from its journals, and checks that no command is lost.
func (c *trio) restartAll(all []int) {
	c.t.Helper()
	c.equal()
	before := c.text(all[0])
	for _, id := range all {
		c.stop(id)
	}
	c.startWith(before, all)
}

// startWith starts replicas, and checks that they have the given state.
func (c *trio) startWith(state string, all []int) {
	c.t.Helper()
	c.start(all...)
	c.leader()
	c.equal()
	if after := c.text(all[0]); after != state {
		c.t.Fatalf("the state has %d bytes after the restart, and had %d", len(after), len(state))
	}
}

// Each kind of harm is done to a follower, to the leader, to all replicas, and to a cluster of one.
// The replicas must repair their journals while they run.
func TestARunningReplicaRepairsItsJournal(t *testing.T) {
	t.Parallel()
	harms := []struct {
		suffix string
		newest bool
		do     func(name string) error
	}{
		{".segment", true, os.Remove},
		{".segment", false, os.Remove},
		{".segment", true, replaceByCopy},
		{".segment", true, func(name string) error { return os.Truncate(name, 0) }},
		{".segment", true, func(name string) error { return os.Rename(name, name+".old") }},
		{".snapshot", true, os.Remove},
		{".snapshot", true, func(name string) error { return os.Truncate(name, 50) }},
		{"epoch", true, os.Remove},
		{"epoch", true, func(name string) error { return os.Truncate(name, 10) }},
	}
	for _, whom := range []string{"follower", "leader", "all", "alone"} {
		t.Run(whom, func(t *testing.T) {
			t.Parallel()
			var repairs [4]atomic.Int32
			size := 3
			if whom == "alone" {
				size = 1
			}
			c, all := newWatchedCluster(t, size, func(cfg *Config) {
				cfg.Damaged = func(why error, from int) {
					t.Logf("replica %d, from %d: %v", cfg.ID, from, why)
					if from != 0 {
						repairs[cfg.ID].Add(1)
					}
				}
			})
			for _, harm := range harms {
				harmed := all
				if whom == "follower" {
					harmed = []int{c.leader()%3 + 1}
				} else if whom == "leader" {
					harmed = []int{c.leader()}
				}
				for _, id := range harmed {
					repairs[id].Store(0)
					if err := harm.do(journalFile(t, c.journal(id), harm.suffix, harm.newest)); err != nil {
						t.Fatal(err)
					}
				}
				c.execute(10)
				for _, id := range harmed {
					c.wait("the repair", func() bool {
						// A replica may write its epoch file again before it has missed it.
						if _, err := readEpochFile(journal.SystemDisk(), c.journal(id)); err == nil && harm.suffix == "epoch" {
							return JournalClusterID(c.journal(id)) != ""
						}
						status := c.services[id].Replica().Status()
						return repairs[id].Load() > 0 && status.JournalDamage == "" && status.JournalRepaired != ""
					})
				}
				c.execute(10)
				for _, id := range harmed {
					wantWhole(t, c.journal(id))
				}
			}
			c.restartAll(all)
		})
	}
}

// wantWhole checks that a journal has no damage, and a snapshot to begin with.
func wantWhole(t *testing.T, dir string) {
	t.Helper()
	v, err := journal.Inspect(dir, journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if found, err := v.Verify(); err != nil || len(found) > 0 {
		t.Fatalf("%s has the damage %v, error %v", dir, found, err)
	}
	if all := v.Snapshots(); len(all) == 0 || all[0].Verify() != nil || all[0].At.Index < v.First().Index {
		t.Fatalf("%s begins after entry %d, and has the snapshots %+v", dir, v.First().Index, all)
	}
}

// refusingDisk refuses to create snapshots while refuses is set.
type refusingDisk struct {
	journal.Disk
	refuses *atomic.Bool
}

func (d refusingDisk) Create(name string, size int64) (journal.File, error) {
	if d.refuses.Load() && strings.Contains(name, ".snapshot") {
		return nil, errors.New("no space left")
	}
	return d.Disk.Create(name, size)
}

// While damage cannot be repaired, the status names it, and nothing is acknowledged.
func TestADamagedJournalDoesNotCount(t *testing.T) {
	t.Parallel()
	var refuses atomic.Bool
	var failures atomic.Int32
	c, all := newWatchedCluster(t, 1, func(cfg *Config) {
		cfg.JournalDisk = refusingDisk{journal.SystemDisk(), &refuses}
		cfg.SnapshotFailed = func(error) { failures.Add(1) }
	})
	refuses.Store(true)
	lost, r := journalFile(t, c.journal(1), ".snapshot", true), c.services[1].Replica()
	if err := os.Remove(lost); err != nil {
		t.Fatal(err)
	}
	c.wait("a failed repair", func() bool { return failures.Load() > 0 })
	if got, want := r.Status().JournalDamage, filepath.Base(lost)+": the file is missing"; got != want {
		t.Errorf("the damage is %q, want %q", got, want)
	}
	answered := make(chan error, 1)
	go func() {
		_, err := c.services[1].Execute(nil, []byte("command"))
		answered <- err
	}()
	c.wait("an answer that is held back", func() bool { return r.Status().Held != "" })
	if len(answered) > 0 {
		t.Error("a command was acknowledged")
	}
	refuses.Store(false)
	if err := <-answered; err != nil {
		t.Error(err)
	}
	c.restartAll(all)
	if got := c.services[1].Replica().Status().JournalRepaired; !strings.Contains(got, "missing") {
		t.Errorf("after a restart, the last repair is %q", got)
	}
}

// Replicas that all lose their directories save their states and stop. They then start without an
// operator's help, and have every command.
func TestALostDirectoryIsWrittenAgain(t *testing.T) {
	t.Parallel()
	moveAway := func(dir string) error { return os.Rename(dir, dir+".old") }
	for about, x := range map[string]struct {
		size       int
		durability string
		harm       func(dir string) error
	}{
		"renamed":         {3, DurabilityDisk, moveAway},
		"deleted, memory": {1, DurabilityMemory, func(dir string) error { return errors.Join(moveAway(dir), os.RemoveAll(dir+".old")) }},
		"replaced": {1, DurabilityDisk, func(dir string) error {
			return errors.Join(os.CopyFS(dir+".copy", os.DirFS(dir)), moveAway(dir), os.Rename(dir+".copy", dir))
		}},
	} {
		t.Run(about, func(t *testing.T) {
			t.Parallel()
			c, all := newWatchedCluster(t, x.size, func(cfg *Config) { cfg.Durability = x.durability })
			c.equal()
			state := c.text(1)
			for _, id := range all {
				if err := x.harm(c.journal(id)); err != nil {
					t.Fatal(err)
				}
			}
			for _, id := range all {
				if err := <-c.ended[id]; err == nil || !strings.Contains(err.Error(), "has saved its state") {
					t.Errorf("replica %d stopped with %v", id, err)
				}
				c.ended[id] <- nil
				c.stop(id)
			}
			c.startWith(state, all)
		})
	}
}

// A replica does not overwrite the journal of another replica that has taken its directory's place.
func TestAnotherJournalIsNotOverwritten(t *testing.T) {
	t.Parallel()
	c, _ := newWatchedCluster(t, 3, func(*Config) {})
	c.stop(2)
	if err := errors.Join(os.Rename(c.journal(1), c.journal(1)+".old"), os.Rename(c.journal(2), c.journal(1))); err != nil {
		t.Fatal(err)
	}
	if err := <-c.ended[1]; err == nil || !strings.Contains(err.Error(), "belongs to replica 2") {
		t.Errorf("the replica stopped with %v", err)
	}
	c.ended[1] <- nil
	if f, err := readEpochFile(journal.SystemDisk(), c.journal(1)); err != nil || f.ID != 2 {
		t.Errorf("the journal belongs to replica %d, error %v", f.ID, err)
	}
}

// The state is also saved if a symbolic link leads to the directory that was deleted.
func TestALostDirectoryBehindALinkIsWrittenAgain(t *testing.T) {
	t.Parallel()
	c, all := newWatchedCluster(t, 1, func(*Config) {})
	c.equal()
	state := c.text(1)
	c.stop(1)
	disk := filepath.Join(c.dir, "disk")
	if err := errors.Join(os.Mkdir(disk, 0o700), os.Rename(c.journal(1), filepath.Join(disk, "journal")),
		os.Symlink("disk/journal", c.journal(1))); err != nil {
		t.Fatal(err)
	}
	c.startWith(state, all)
	if err := errors.Join(os.Rename(disk, disk+".old"), os.RemoveAll(disk+".old")); err != nil {
		t.Fatal(err)
	}
	err := <-c.ended[1]
	c.ended[1] <- nil
	if err == nil || !strings.Contains(err.Error(), "has saved its state") {
		t.Fatalf("the replica stopped with %v", err)
	}
	c.stop(1)
	c.startWith(state, all)
}

// A Mac leaves a file ._NAME beside each file that it copies, and a file manager names its copies
// in a similar way. The journal never reads such files, so they are no damage.
func TestFilesOfOtherProgramsAreNoDamage(t *testing.T) {
	t.Parallel()
	c, all := newWatchedCluster(t, 1, func(cfg *Config) {
		cfg.Damaged = func(why error, _ int) { t.Error(why) }
	})
	for _, name := range []string{"._00000000000000000050.snapshot", "00000000000000000050 copy.snapshot"} {
		if err := os.WriteFile(filepath.Join(c.journal(1), name), []byte("Mac OS X"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.restartAll(all)
}
