package records

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"exchange/internal/config"
	"exchange/internal/store/archive"
	"exchange/internal/store/oldids"
)

// VenueOf returns the settings from a replica's configuration that are needed to write its records.
func VenueOf(c *config.Config) Venue {
	// An invalid name yields nil, which means UTC. The check of the configuration reports that
	// error.
	zone, _ := time.LoadLocation(c.Day.TimeZone)
	return Venue{Cluster: c.Cluster, Limits: c.BookLimits(), Zone: zone}
}

// RemoveBesideJournal removes the archive of messages, the older client order ids, the files for
// statements and the daily records from a journal's directory.
func RemoveBesideJournal(dir string) error {
	return errors.Join(archive.Remove(filepath.Join(dir, config.ArchiveDir)), oldids.Remove(filepath.Join(dir, config.IDsDir)),
		removeStatements(filepath.Join(dir, config.StatementsDir)), Remove(dir))
}

// removeStatements removes the files for statements from a folder, and then the folder itself if it
// is empty.
func removeStatements(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == config.StatementsSuffix {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	if err == nil {
		_ = os.Remove(dir)
	}
	return ignoreMissing(err)
}
