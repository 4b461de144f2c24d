package cluster

import (
	"fmt"
	"os"
	"path/filepath"

	"exchange/internal/config"
)

// mostReplicas is the highest id of a replica.
const mostReplicas = 16

// IsDemo reports whether a directory is that of a demo that runs or has stopped. It then has the
// journals of all replicas.
func IsDemo(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, lockName))
	return err == nil
}

// Journals gives the journals in the directory of a demo that runs or has stopped, and one
// replica's configuration if that is still there. Any other directory is returned as it is.
func Journals(dir string) (journals []string, cfg *config.Config, err error) {
	for id := 1; id <= mostReplicas; id++ {
		journal := filepath.Join(dir, fileName(id, journalKind))
		if _, err := os.Stat(journal); err == nil {
			journals = append(journals, journal)
		}
	}
	f, err := ReadFile(dir)
	switch {
	case err != nil && len(journals) == 0:
		return []string{dir}, nil, nil
	case err != nil:
		return journals, nil, nil
	case len(journals) == 0:
		return nil, nil, fmt.Errorf("the cluster in %s keeps no daily records: its durability is %s; start it with "+
			"--durability memory",
			dir, f.Durability)
	}
	cfg, err = config.Load(filepath.Join(dir, fileName(f.Replicas[0].ID, "toml")))
	return journals, cfg, err
}
