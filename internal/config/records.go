package config

// Records holds the settings of the history of orders and trades that a replica keeps on disk.
type Records struct {
	Days          int `toml:"days" comment:"For how many days after its end each day's orders and trades are kept, in the journal's directory. The replica warns three days before it removes a day. 0: none are kept. With durability none there is no journal, and there are no daily records."`
	MaxBytes      int `toml:"max_bytes" comment:"Disk space for the daily records. Beyond it the oldest are removed; the replica warns from 80 % on, or a day ahead."`
	KeepFreeBytes int `toml:"keep_free_bytes" comment:"If the journal's disk has fewer bytes free, the replica removes files for statements, then days that another replica has, and after an alarm other days."`

	// Disposable is set by a demo that needs only its recent history. No file can set it.
	Disposable bool `toml:"-" json:"-"`
}

func defaultRecords() Records { return Records{Days: 30, MaxBytes: 64 << 30, KeepFreeBytes: 2 << 30} }

// KeepsRecords tells whether this replica keeps orders and trades for longer than its journal does.
func (c *Config) KeepsRecords() bool { return c.JournalDir() != "" && c.Records.Days > 0 }
