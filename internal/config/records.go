package config

const (
	// UnlimitedDays is the highest value of records.days, and its default. It is 100 years.
	UnlimitedDays = 36_500
	// unlimitedBytes is the highest value of records.max_bytes and journal.archive_bytes, and their
	// default. It is 1 PiB.
	unlimitedBytes = 1 << 50
)

// Records holds the settings of the history of orders and trades that a replica keeps on disk.
type Records struct {
	Days          int `toml:"days" comment:"For how many days after its end each day is kept, with its orders, trades, ledger and audit log. The default means no limit. The replica warns three days before it removes a day. 0: none are kept. With durability none there is no journal, and there are no daily records."`
	MaxBytes      int `toml:"max_bytes" comment:"Disk space for the daily records. The default means no limit. Beyond a limit the oldest are removed; the replica warns from 80 % on, or a day ahead."`
	KeepFreeBytes int `toml:"keep_free_bytes" comment:"If the journal's disk has fewer bytes free, the replica removes files for statements, and days that two other replicas have. It never removes a last copy. While no majority of the voters has this much free, new orders are refused."`

	// Disposable is set by a demo that needs only its recent history. No file can set it.
	Disposable bool `toml:"-" json:"-"`
}

func defaultRecords() Records {
	return Records{Days: UnlimitedDays, MaxBytes: unlimitedBytes, KeepFreeBytes: 2 << 30}
}

// KeepsRecords tells whether this replica keeps orders and trades for longer than its journal does.
func (c *Config) KeepsRecords() bool { return c.JournalDir() != "" && c.Records.Days > 0 }
