package replica

import (
	"sync"
	"testing"
	"time"

	"exchange/consensus/journal"
)

// stalledDisk is a disk whose syncs block while the test holds its mutex.
type stalledDisk struct {
	journal.Disk
	stall *sync.RWMutex
}

type stalledFile struct {
	journal.File
	stall *sync.RWMutex
}

func (d stalledDisk) Create(name string, size int64) (journal.File, error) {
	f, err := d.Disk.Create(name, size)
	return stalledFile{f, d.stall}, err
}

func (d stalledDisk) Open(name string) (journal.File, error) {
	f, err := d.Disk.Open(name)
	return stalledFile{f, d.stall}, err
}

func (f stalledFile) Sync() error {
	f.stall.RLock()
	defer f.stall.RUnlock()
	return f.File.Sync()
}

// With DurabilityMemory, a command is answered before a disk has it. Replica.Lasting includes the
// command only once it is on disk.
func TestReleasedEntriesAreLastingOnlyOnDisk(t *testing.T) {
	t.Parallel()
	var stall sync.RWMutex
	c := newTrio(t, func(cfg *Config) {
		cfg.Durability, cfg.MaxBehind = DurabilityMemory, 30*time.Second
		cfg.JournalDisk = stalledDisk{journal.ReservingDisk(), &stall}
	})
	c.start(1, 2, 3)
	c.execute(1)
	follower := c.services[c.leader()%3+1].Replica()
	c.wait("a lasting entry", func() bool { return follower.Lasting() > 0 })

	stall.Lock()
	resume := sync.OnceFunc(stall.Unlock)
	defer resume()
	before := follower.Status().Applied
	c.execute(10)
	c.wait("released entries", func() bool { return follower.Status().Released > before+5 })
	released := follower.Status().Released
	if lasting := follower.Lasting(); lasting >= released {
		t.Fatalf("entry %d is lasting, and no disk has it", lasting)
	}
	resume()
	c.wait("lasting entries", func() bool { return follower.Lasting() >= released })
	entries, err := follower.ReadJournal(released - 1)
	if err != nil {
		t.Fatal(err)
	}
	defer entries.Close()
	if e, err := entries.Next(); err != nil || e.After.Index != released {
		t.Errorf("the journal gives entry %d, %v; expected %d", e.After.Index, err, released)
	}
}
