package config

import (
	"fmt"
	"unsafe"

	"exchange/book"
	"exchange/internal/store/oldids"
)

// Needs are what a replica takes of its host at most, in bytes.
type Needs struct {
	Orders int64 `json:"orders_bytes"` // open orders
	// client order ids of FIX and REST, and what became of their orders
	IDs     int64 `json:"client_ids_bytes"`
	Reports int64 `json:"reports_bytes"` // kept for resend requests
	Feed    int64 `json:"feed_bytes"`    // kept for subscribers
	Copy    int64 `json:"copy_bytes"`    // of the orders and ids, while a snapshot is saved
	// the program, the log, instruments, connections, and memory that waits to be used again
	Others int64 `json:"others_bytes"`
	Memory int64 `json:"memory_bytes"` // all of these
	Disk   int64 `json:"disk_bytes"`   // snapshots, entries, and limited archives and records
}

// IDBytes is the most that a client order id takes on disk.
const IDBytes = 100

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
		Others:  othersBytes + int64(c.Limits.LogBytes) + c.referenceBytes(),
	}
	snapshot := n.Copy
	if c.Gateway.ServesAll() && c.JournalDir() != "" {
		n.Copy += book.Memory(orders, ids) // a second market is copied, so that no client waits
	}
	n.Memory = n.Orders + n.IDs + n.Reports + n.Feed + n.Copy + n.Others
	if c.JournalDir() != "" {
		// One snapshot more than are kept, while it is written; as many entries as one may be
		// behind, and those for a replica that is away.
		n.Disk = int64(c.Journal.Snapshots+1)*(snapshot+n.Feed+n.Reports) +
			int64(c.Journal.AwayBytes+c.Journal.SnapshotBytes) + limited(c.Journal.ArchiveBytes) +
			c.idsOnDiskAtMost()*IDBytes
	}
	if c.KeepsRecords() {
		n.Disk += limited(c.Records.MaxBytes) + int64(c.Records.KeepFreeBytes)
	}
	return n
}

// limited returns a limit of disk space, or 0 if there is none. The data then grows with the
// trading.
func limited(bytes int) int64 {
	if bytes == unlimitedBytes {
		return 0
	}
	return int64(bytes)
}

// referenceBytes is what the file's instruments take once they have traded, and its sessions and
// accounts while they are connected.
func (c *Config) referenceBytes() int64 {
	return 12_000*int64(len(c.Instruments)) + 130_000*int64(len(c.FIXSessions)+len(c.OUCHAccounts))
}

// movesIDs tells whether client ids go to the disk.
func (c *Config) movesIDs() bool {
	return c.JournalDir() != "" && c.Journal.IDsInMemory > 0 && c.Journal.IDsInMemory < c.Limits.ClientIDs
}

// SpareIDTables is how many tables of ids a replica needs besides the present one: yesterday's, and
// one that is sealed if ids move to the disk.
func (c *Config) SpareIDTables() int {
	if c.movesIDs() {
		return 2
	}
	return 1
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
	return 2 * min(orders+c.IDsDue(orders, c.Limits.ClientIDs), c.Limits.ClientIDs)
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
// size that says how much may gather. container is the limit of the memory; 0: there is none.
func (c *Config) CollectorPercent(container int64) int {
	l := c.BookLimits()
	tables := book.Memory(l.Orders, (1+c.SpareIDTables())*(l.ClientIDs+l.Orders))
	percent := min(400, max(2, 100*collectorBytes/tables))
	if container > 0 {
		percent = min(percent, max(1, 100*(container/garbageShare)/tables))
	}
	return int(percent)
}

const (
	// garbageShare is which part of a container's memory may be garbage: an eighth.
	garbageShare = 8
	// leastOthersBytes is what a replica takes besides its state when it collects garbage early.
	leastOthersBytes = 190 << 20
	// mostHalvings bounds how often FitContainer halves a limit: 15,625 open orders remain.
	mostHalvings = 9
)

// FitContainer halves the limits that have their default values until the replica, with all limits
// reached, takes at most so many bytes. It returns the new settings, and whether they fit. Other
// values are the operator's choice, and stay.
func (c *Config) FitContainer(bytes int64) (lowered []string, fits bool) {
	before, usual := *c, Default()
	// An operator's high value must not push the other limits below what they would be without it.
	plain := *c
	plain.Limits, plain.Journal, plain.Feed = usual.Limits, usual.Journal, usual.Feed
	for halvings := 0; !c.fits(bytes) && !plain.fits(bytes) && halvings < mostHalvings; halvings++ {
		c.halveDefaults(&before, &usual)
		plain.halveDefaults(&usual, &usual)
	}
	values := map[string]any{
		"limits.orders": c.Limits.Orders, "limits.client_ids": c.Limits.ClientIDs,
		"journal.ids_in_memory": c.Journal.IDsInMemory, "journal.ids_on_disk": c.Journal.IDsOnDisk,
		"feed.max_kept_bytes": c.Feed.MaxKeptBytes,
	}
	for _, key := range Differing(&before, c) {
		lowered = append(lowered, fmt.Sprintf("%s = %d", key, values[key]))
	}
	return lowered, c.fits(bytes)
}

// fits tells whether so many bytes are enough when all limits are reached. Reports are not counted:
// few sessions fill theirs. Nor is reference data: a longer file must not lower the limits.
func (c *Config) fits(bytes int64) bool {
	n := c.MostNeeds()
	return n.Memory-n.Reports-c.referenceBytes()-othersBytes+leastOthersBytes <= bytes
}

// halveDefaults halves the limits of memory that were configured with their usual values.
func (c *Config) halveDefaults(configured, usual *Config) {
	halveIf(&c.Limits.Orders, configured.Limits.Orders == usual.Limits.Orders)
	halveIf(&c.Limits.ClientIDs, configured.Limits.ClientIDs == usual.Limits.ClientIDs)
	halveIf(&c.Journal.IDsInMemory, configured.Journal.IDsInMemory == usual.Journal.IDsInMemory)
	halveIf(&c.Journal.IDsOnDisk, configured.Journal.IDsOnDisk == usual.Journal.IDsOnDisk)
	halveIf(&c.Feed.MaxKeptBytes, configured.Feed.MaxKeptBytes == usual.Feed.MaxKeptBytes)
}

func halveIf[N int | int64](setting *N, is bool) {
	if is {
		*setting /= 2
	}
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
// limits were lowered. A replica that takes another's state has its tables twice, and the spare
// tables of ids.
func (c *Config) FitAddresses(bytes int64) bool {
	before := c.Limits
	c.FitMemory((bytes - otherAddresses) / int64(2+c.SpareIDTables()))
	return c.Limits != before
}

// IDsDue is after how many new ids the leader moves them to the disk; 0: never. Each time all open
// orders are looked at, so with many of them it is less often.
func (c *Config) IDsDue(orders, limit int) int {
	if !c.movesIDs() {
		return 0
	}
	// A firm may use half of the table, so the ids must move before that.
	return max(min(c.Journal.IDsInMemory, (limit+2)/3), min(orders, limit/4))
}
