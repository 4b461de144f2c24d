package config

import (
	"bytes"
	"time"

	"exchange/consensus/replica"
)

// Journal holds the settings of what a replica keeps on disk.
type Journal struct {
	Dir              string   `toml:"dir" comment:"Directory of this replica's journal (write-ahead log) and snapshots, preferably on a separate disk. Empty: replica-ID.journal in dir."`
	MaxBehindEntries int      `toml:"max_behind_entries" comment:"With durability memory: how many entries the disks may lag. This many can be lost if all replicas lose power."`
	MaxBehind        Duration `toml:"max_behind" comment:"With durability memory: how long the disks may lag."`
	SnapshotEntries  int      `toml:"snapshot_entries" comment:"A snapshot of the state is saved after this many entries; 0: only by time."`
	SnapshotBytes    int      `toml:"snapshot_bytes" comment:"A snapshot is also saved after this many bytes of entries. It first waits five times as long as the last snapshot took without its replay, at most a minute. A starting replica replays the entries after the last snapshot."`
	SnapshotEvery    Duration `toml:"snapshot_every" comment:"A snapshot is saved at least this often, if anything has changed."`
	Snapshots        int      `toml:"snapshots" comment:"How many snapshots are kept. Entries before the oldest are removed."`
	AwayBytes        int      `toml:"away_bytes" comment:"At most this many bytes of older entries are kept for replicas that are down. A replica that needs more gets a copy of the whole state."`
	ArchiveBytes     int      `toml:"archive_bytes" comment:"Disk space for reports and feed messages that no longer fit in memory, about 60 bytes each. The default means no limit. Beyond a limit, the oldest of the largest stream (the feed, or a session) are removed. Each session's newest limits.reports_per_session reports do not count, and stay. 0: none are kept."`
	IDsInMemory      int      `toml:"ids_in_memory" comment:"After this many new client order ids (at least as many as there are open orders), all replicas move the ids from memory to disk. A request that refers to such an id then waits for the disk. 0: never."`
	IDsOnDisk        int      `toml:"ids_on_disk" comment:"How many client order ids of a day are kept on disk, about 40 bytes each. Later ones stay in memory, up to limits.client_ids."`
}

// durabilities are the values of durability, the weakest first.
var durabilities = []string{replica.DurabilityNone, replica.DurabilityMemory, replica.DurabilityOneDisk,
	replica.DurabilityDisk}

// defaultJournal is what a configuration has in [journal] without a file.
func defaultJournal() Journal {
	return Journal{
		MaxBehindEntries: replica.DefaultMaxBehindEntries, MaxBehind: Duration(replica.DefaultMaxBehind),
		SnapshotEntries: replica.DefaultSnapshotEntries, SnapshotBytes: replica.DefaultSnapshotBytes,
		SnapshotEvery: Duration(15 * time.Minute),
		Snapshots:     replica.DefaultSnapshotsKept, AwayBytes: replica.DefaultAwayBytes, ArchiveBytes: unlimitedBytes,
		IDsInMemory: 4_000_000, IDsOnDisk: 250_000_000,
	}
}

// JournalDir is the directory of this replica's journal, empty: it has none.
func (c *Config) JournalDir() string {
	if c.Durability == replica.DurabilityNone {
		return ""
	}
	return c.journalDir()
}

// OlderReleaseAdvice says how to upgrade this cluster from a release before 2.0.0. A cluster
// without journals must never stop as a whole.
func (c *Config) OlderReleaseAdvice() string {
	if c.JournalDir() == "" {
		return "first upgrade all replicas to 2.0.0 by a rolling restart, because with durability none " +
			"a stop of the cluster loses the market"
	}
	return "stop all replicas and start them with this program, or first upgrade all of them to 2.0.0 " +
		"by a rolling restart"
}

// journalDir is where the journal is if there is one.
func (c *Config) journalDir() string {
	if c.Journal.Dir != "" {
		return c.Journal.Dir
	}
	return c.Path("journal")
}

const emptyJournalDir = "# dir = ''\n"

// commentJournalDir makes an empty dir in [journal] a comment of a configuration written as TOML.
// Scripts that fill in the cluster's directory replace each line that begins with dir, and would
// give the replicas of a host one journal.
func commentJournalDir(text []byte) []byte {
	begin := bytes.Index(text, []byte("\n[journal]\n"))
	return append(text[:begin:begin], bytes.Replace(text[begin:], []byte("\ndir = ''\n"), []byte("\n"+emptyJournalDir),
		1)...)
}
