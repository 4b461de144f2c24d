package replica

import (
	"errors"
	"fmt"
	"time"

	"exchange/consensus/journal"
)

// Policies of Config.Durability: which copies of an entry there are before what follows from it
// leaves a replica (answers, reports, market data).
const (
	// DurabilityNone: it is in the memory of a majority. There is no journal.
	DurabilityNone = "none"
	// DurabilityMemory: it is in the memory of a majority, and the journal of at least one replica
	// is at most Config.MaxBehindEntries and Config.MaxBehind behind. So much may be lost when all
	// replicas lose their power.
	DurabilityMemory = "memory"
	// DurabilityOneDisk: it is in the memory of a majority and on the disk of one replica.
	DurabilityOneDisk = "one-disk"
	// DurabilityDisk: it is on the disks of a majority.
	DurabilityDisk = "disk"
)

// Defaults of DurabilityMemory.
const (
	DefaultMaxBehindEntries = 100_000
	DefaultMaxBehind        = time.Second
)

// completeDurability sets the defaults of the policy and checks it.
func (c *Config) completeDurability() error {
	if c.Durability == "" {
		c.Durability = DurabilityNone
		if c.Journal != "" {
			c.Durability = DurabilityMemory
		}
	}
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
			return fmt.Errorf("replica: Durability %s needs a journal: set Journal to a directory", c.Durability)
		}
	default:
		return fmt.Errorf("replica: Durability %q is unknown: set %s, %s, %s or %s",
			c.Durability, DurabilityNone, DurabilityMemory, DurabilityOneDisk, DurabilityDisk)
	}
	return nil
}

// syncEvery is the least time between two syncs of the journal. With DurabilityMemory nobody waits
// for a sync, and each takes time of the processors from those who answer clients.
func (c *Config) syncEvery() time.Duration {
	if c.Durability == DurabilityMemory {
		return c.MaxBehind / 20
	}
	return 0
}

// commitPush is CommitPush, or no time where answers wait for the followers' disks: a journal gets
// an entry only when its replica knows that it is decided.
func (c *Config) commitPush() time.Duration {
	if c.Durability == DurabilityDisk {
		return time.Nanosecond // 0 would be the default
	}
	return c.CommitPush
}

// diskCopies is that of the configured policy; 0: this replica has no journal.
func (c *Config) diskCopies() int {
	if p := policyNamed(c.Durability); p > policyNone {
		return p.diskCopies(c.Seats())
	}
	return 0
}

// Disk is JournalDisk, or else the disk of the operating system as the policy needs it.
func (c *Config) Disk() journal.Disk {
	switch {
	case c.JournalDisk != nil:
		return c.JournalDisk
	case c.Durability == DurabilityMemory:
		return journal.ReservingDisk()
	}
	return journal.SystemDisk()
}
