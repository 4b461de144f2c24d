package main

import (
	"fmt"
	"io"
	"time"

	"exchange/internal/backup"
	"exchange/internal/config"
	"exchange/internal/remote"
)

// presentForBackup asks the running replicas how far they are. It takes a copy of the
// configuration, because asking may change its members.
func presentForBackup(cfg config.Config) backup.Present {
	found := remote.AskPresent(&cfg)
	p := backup.Present{Applied: found.Applied, Doubt: found.Doubt(&cfg)}
	if found.CheckJournal(cfg.JournalDir()) != nil {
		p.Doubt = "the cluster has begun a new history, which this replica has not joined; take a backup at another replica"
	}
	return p
}

// printBackupTime says how new a backup is, if that is known.
func printBackupTime(out io.Writer, last time.Time) {
	if !last.IsZero() {
		fmt.Fprintf(out, "  the last entry has the time %s\n", last.Format(time.RFC3339))
	}
}
