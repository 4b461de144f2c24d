package replica

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"exchange/consensus/journal"
)

// Values of Config.Durability. Each policy says which copies of an entry must exist before a
// replica sends anything that results from the entry, such as answers, reports or market data.
const (
	// DurabilityNone requires the entry to be in the memory of a majority. There is no journal.
	DurabilityNone = "none"
	// DurabilityMemory requires the entry to be in the memory of a majority. In addition, the disk
	// of at least one replica must lag by no more than Config.MaxBehindEntries and
	// Config.MaxBehind. That much may be lost if all replicas lose power.
	DurabilityMemory = "memory"
	// DurabilityOneDisk requires the entry to be in the memory of a majority, and on the disk of
	// one replica.
	DurabilityOneDisk = "one-disk"
	// DurabilityDisk requires the entry to be on the disks of a majority.
	DurabilityDisk = "disk"
)

// Defaults of Config.MaxBehindEntries and Config.MaxBehind.
const (
	DefaultMaxBehindEntries = 100_000
	DefaultMaxBehind        = time.Second
)

// completeDurability fills in the defaults of the durability settings, and checks that the policy
// fits Config.Journal.
func (c *Config) completeDurability() error {
	c.Durability = cmp.Or(c.Durability, DurabilityDisk)
	if c.MaxBehindEntries == 0 {
		c.MaxBehindEntries = DefaultMaxBehindEntries
	}
	if c.MaxBehind == 0 {
		c.MaxBehind = DefaultMaxBehind
	}
	switch c.Durability {
	case DurabilityNone:
		if c.Journal != "" {
			return errors.New("replica: Durability none keeps no journal: leave Journal empty, or choose another policy")
		}
	case DurabilityMemory, DurabilityOneDisk, DurabilityDisk:
		if c.Journal == "" {
			return fmt.Errorf("replica: Durability %s needs a journal: set Journal to a directory. "+
				"To keep the state only in memory, set Durability to none", c.Durability)
		}
	default:
		return fmt.Errorf("replica: Durability %q is unknown: set %s, %s, %s or %s",
			c.Durability, DurabilityNone, DurabilityMemory, DurabilityOneDisk, DurabilityDisk)
	}
	return nil
}

// syncEvery returns the shortest time between two syncs of the journal. With DurabilityMemory,
// syncs are spaced out: no answer waits for them, and each sync takes processor time away from
// clients.
func (c *Config) syncEvery() time.Duration {
	if c.Durability == DurabilityMemory {
		return c.MaxBehind / 20
	}
	return 0
}

// commitPush returns how long the leader may wait before it notifies the followers of a commit.
// With DurabilityDisk there is no delay. Answers then wait for the followers' disks, and a follower
// writes an entry to its journal only when it knows that the entry is committed. An early commit
// (package consensus) notifies the follower even sooner, but is not always possible.
func (c *Config) commitPush() time.Duration {
	if c.Durability == DurabilityDisk {
		return time.Nanosecond // 0 would select the default
	}
	return c.CommitPush
}

// diskCopies returns how many disks the configured policy requires. It returns 0 for
// DurabilityNone.
func (c *Config) diskCopies() int {
	if p := policyNamed(c.Durability); p > policyNone {
		return p.diskCopies(c.Seats())
	}
	return 0
}

// Disk returns JournalDisk if that is set. Otherwise it returns the operating system's disk, in the
// variant that suits the policy.
func (c *Config) Disk() journal.Disk {
	switch {
	case c.JournalDisk != nil:
		return c.JournalDisk
	case c.Durability == DurabilityMemory:
		return journal.ReservingDisk()
	}
	return journal.SystemDisk()
}
