package server

import (
	"unsafe"

	"exchange/book"
	"exchange/cmd/exchange/server/oldids"
)

// Needs are what a replica takes of its host at most, in bytes.
type Needs struct {
	Orders int64 `json:"orders_bytes"` // open orders
	// client order ids of FIX, and what became of their orders
	IDs     int64 `json:"client_ids_bytes"`
	Reports int64 `json:"reports_bytes"` // kept for resend requests
	Feed    int64 `json:"feed_bytes"`    // kept for subscribers
	Copy    int64 `json:"copy_bytes"`    // of the orders and ids, while a snapshot is saved
	// the program, the log, and memory that waits to be used again
	Others int64 `json:"others_bytes"`
	Memory int64 `json:"memory_bytes"` // all of these
	Disk   int64 `json:"disk_bytes"`   // snapshots, entries and the archive
}

// othersBytes is what a replica takes besides its state.
const othersBytes = 1536 << 20

// collectorBytes is how much memory that is no longer used may gather before the collector looks
// for it.
const collectorBytes = 256 << 20

// Needs calculates what a replica with this configuration takes with so many open orders and client
// order ids in memory.
func (c *Config) Needs(orders, ids int) Needs {
	sessions := int64(len(c.FIXSessions) + len(c.OUCHAccounts))
	n := Needs{
		Orders: book.Memory(orders, 0), IDs: book.Memory(0, ids) + c.idsOnDiskAtMost()*oldids.MemoryPerID,
		Copy:    book.SnapshotBytes(orders, ids),
		Feed:    c.Feed.MaxKeptBytes,
		Reports: sessions * int64(c.Limits.ReportsPerSession) * int64(unsafe.Sizeof(book.Event{})),
		Others:  othersBytes + int64(c.Limits.LogBytes),
	}
	n.Memory = n.Orders + n.IDs + n.Reports + n.Feed + n.Copy + n.Others
	if c.JournalDir() != "" {
		// One snapshot more than are kept, while it is written; as many entries as one may be
		// behind, and those for a replica that is away.
		n.Disk = int64(c.Journal.Snapshots+1)*(n.Copy+n.Feed+n.Reports) +
			int64(c.Journal.AwayBytes+c.Journal.SnapshotBytes+c.Journal.ArchiveBytes) + c.idsOnDiskAtMost()*idBytes
	}
	return n
}

// movesIDs tells whether client ids go to the disk.
func (c *Config) movesIDs() bool {
	return c.JournalDir() != "" && c.Journal.IDsInMemory > 0 && c.Journal.IDsInMemory < c.Limits.ClientIDs
}

func (c *Config) idsOnDiskAtMost() int64 {
	if !c.movesIDs() {
		return 0
	}
	return int64(c.Journal.IDsOnDisk)
}

// IDsInMemory is for how many client ids a replica takes memory with so many open orders, as long
// as the disk takes the older ones: two tables, each with the open orders' ids and the new ones.
func (c *Config) IDsInMemory(orders int) int {
	if !c.movesIDs() {
		return c.Limits.ClientIDs
	}
	return 2 * min(orders+c.idsDue(orders, c.Limits.ClientIDs), c.Limits.ClientIDs)
}

// MostNeeds are the Needs when all limits are reached.
func (c *Config) MostNeeds() Needs {
	ids := c.Limits.ClientIDs
	if c.movesIDs() { // the disk is full, and the other table was used
		ids += c.IDsInMemory(c.Limits.Orders) / 2
	}
	return c.Needs(c.Limits.Orders, ids)
}

// CollectorPercent is by how much the heap may grow before the collector runs. Most of it are
// tables without pointers, of which only a part may ever have been written to, so it is not their
// size that says how much may gather.
func (c *Config) CollectorPercent() int {
	l := c.limits()
	return int(min(400, max(5, 100*collectorBytes/book.Memory(l.Orders, l.ClientIDs+l.Orders))))
}

// TableBytes is the most that the tables of orders and ids reserve (see FitAddresses). The
// collector counts all of that, a container only what has been written to.
func (c *Config) TableBytes() int64 {
	l := c.limits()
	return book.Memory(2*l.Orders, 3*(l.ClientIDs+l.Orders))
}

// FitMemory lowers the limits of orders and ids until the tables for them take at most so many
// bytes. Ids then go to the disk sooner: before one session has used its share, which is half.
func (c *Config) FitMemory(bytes int64) {
	for book.Memory(c.Limits.Orders, c.Limits.ClientIDs) > bytes && c.Limits.Orders > fewestOrders {
		c.Limits.Orders, c.Limits.ClientIDs = c.Limits.Orders/2, c.Limits.ClientIDs/2
		c.Journal.IDsInMemory = min(c.Journal.IDsInMemory, c.Limits.ClientIDs/3)
	}
}

const fewestOrders = 1 << 18

// otherAddresses is about what a replica reserves besides its tables, in bytes.
const otherAddresses = 2816 << 20

// FitAddresses is FitMemory for a process that may reserve only so many bytes; it tells whether the
// limits were lowered. A replica that takes another's state has its tables twice, and those of the
// ids a third time.
func (c *Config) FitAddresses(bytes int64) bool {
	before := c.Limits
	c.FitMemory((bytes - otherAddresses) / 3)
	return c.Limits != before
}
