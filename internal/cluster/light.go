package cluster

import (
	"time"

	"exchange/internal/config"
)

// A demo must run all day on a laptop. These things grow while it trades, and each has a bound:
//
//   - Reports, feed messages and client order ids move from memory to the disk early (lighten).
//   - On the disk, the sample traders' reports end when they reset their sequence numbers. The feed
//     and the ids end with the trading day (package demo).
//   - The journal ends at the older of two snapshots. Its entries move to the daily records, which
//     a disposable demo cuts short, with their files for statements.
//   - The replicas keep garbage, journal files and statements in memory small (Config.InDemo).
//
// None of these bounds refuses a request, so a demo still takes a benchmark or a recorded day.

// lighten lowers the settings that say how much history a replica has in memory.
func lighten(c *config.Config) {
	c.Web.KeptEvents = 1 << 15
	if c.JournalDir() == "" {
		return // Without a journal, what leaves the memory is lost.
	}
	c.Limits.ReportsPerSession = 1 << 14
	c.Feed.MaxKeptBytes = 32 << 20
	c.Journal.IDsInMemory = 1 << 16
	c.Journal.SnapshotEvery = config.Duration(5 * time.Minute)
}

// limitRecords bounds the files of a cluster on one host, whose market is not real. It also lets
// the cluster trade on a laptop whose disk is nearly full.
func limitRecords(c *config.Config) {
	c.Records.Days, c.Records.MaxBytes, c.Journal.ArchiveBytes = 30, 64<<30, 32<<30
	c.Records.KeepFreeBytes = 256 << 20
}

// IsDisposable reports whether the cluster is a demo whose older history nobody needs. A market
// that stays in its directory keeps all of it.
func (c *Cluster) IsDisposable() bool {
	return c.options.Disposable && !c.options.lasts()
}
