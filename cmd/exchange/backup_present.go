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
	p := backup.Present{Applied: found.Applied}
	switch {
	case found.CheckJournal(cfg.JournalDir()) != nil:
		p.Doubt = "the cluster has begun a new history, which this replica has not joined; take a backup at another replica"
	case found.Applied == 0 && len(cfg.Others()) > 0:
		p.Doubt = "no replica has said how far the cluster is, so the others may have later entries; check exchange status -c FILE"
	case found.Applied > 0 && !found.Quorum:
		p.Doubt = "no replica that this host can reach has a quorum, so the others may have continued; check exchange status -c FILE"
	}
	return p
}

// printBackupTime says how new a backup is, if that is known.
func printBackupTime(out io.Writer, last time.Time) {
	if !last.IsZero() {
		fmt.Fprintf(out, "  the last entry has the time %s\n", last.Format(time.RFC3339))
	}
}
