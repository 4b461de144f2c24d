package server

import (
	"fmt"
	"os"
	"path/filepath"

	"exchange/consensus/journal"
	"exchange/internal/config"
)

// refuseBackup returns an error if dir is a backup or a copy of a backup. A replica must not run on
// one, because only `exchange restore` checks that a backup is complete. A directory with the file
// "epoch" is accepted, because a replica has already run in it.
func refuseBackup(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, "epoch")); dir == "" || err == nil {
		return nil
	}
	if _, err := os.Lstat(filepath.Join(dir, config.BackupManifest)); err != nil {
		if view, err := journal.Inspect(dir, journal.Options{}); err != nil || !view.HasLabel(config.BackupLabel) {
			return nil // if the journal is unreadable, opening it reports that later
		}
	}
	return fmt.Errorf("journal %s: this is a backup, and only a restore checks that it is whole; "+
		"move it elsewhere, and run: exchange restore BACKUP -c FILE", dir)
}
