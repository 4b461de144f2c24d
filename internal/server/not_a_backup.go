package server

import (
	"fmt"
	"os"
	"path/filepath"

	"exchange/consensus/journal"
	"exchange/internal/config"
)

// refuseBackup keeps a replica from running on a backup, or on a copy of one: only restore checks
// that it is whole. A directory in which a replica has run is none.
func refuseBackup(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, "epoch")); dir == "" || err == nil {
		return nil
	}
	if _, err := os.Lstat(filepath.Join(dir, config.BackupManifest)); err != nil {
		if view, err := journal.Inspect(dir, journal.Options{}); err != nil || !view.HasLabel(config.BackupLabel) {
			return nil // the start reports what cannot be read
		}
	}
	return fmt.Errorf("journal %s: this is a backup, and only a restore checks that it is whole; "+
		"move it elsewhere, and run: exchange restore BACKUP -c FILE", dir)
}
