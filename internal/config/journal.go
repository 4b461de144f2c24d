package config

import (
	"bytes"
	"time"

	"exchange/consensus/replica"
)

// Journal holds the settings of what a replica keeps on disk.
type Journal struct {
	Dir              string   `toml:"dir" comment:"Directory of this replica's journal and snapshots, best on a disk of its own. Empty: replica-ID.journal in dir."`
	MaxBehindEntries int      `toml:"max_behind_entries" comment:"With durability memory: how many entries the disks may be behind. So many may be lost if all replicas lose their power."`
	MaxBehind        Duration `toml:"max_behind" comment:"With durability memory: for how long the disks may be behind."`
	SnapshotEntries  int      `toml:"snapshot_entries" comment:"A snapshot of the state is saved after so many entries; 0: only by time."`
	SnapshotBytes    int      `toml:"snapshot_bytes" comment:"And after so many bytes of entries, after a pause of five times as long as the last one took, a minute at most. A start executes the entries behind the last snapshot."`
	SnapshotEvery    Duration `toml:"snapshot_every" comment:"A snapshot is saved at least so often, if anything has changed."`
	Snapshots        int      `toml:"snapshots" comment:"How many snapshots are kept. Entries before the oldest are removed."`
	AwayBytes        int      `toml:"away_bytes" comment:"So many bytes of older entries are kept at most for replicas that are away. One that needs more takes the whole state."`
	ArchiveBytes     int      `toml:"archive_bytes" comment:"Disk space for reports and feed messages that memory has dropped, some 30 bytes each. When they take more, or more than is left free on the disk, all those of the largest stream (the feed, or a session) are removed. 0: none are kept."`
	IDsInMemory      int      `toml:"ids_in_memory" comment:"After so many new client order ids, or as many as orders are open, the leader has all replicas move those in memory to the disk. Requests that name one then wait for the disk. 0: never."`
	IDsOnDisk        int      `toml:"ids_on_disk" comment:"How many client order ids of a day the disk takes, some 40 bytes each. Later ones stay in memory, up to limits.client_ids."`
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
		Snapshots:     replica.DefaultSnapshotsKept, AwayBytes: replica.DefaultAwayBytes, ArchiveBytes: 32 << 30,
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
