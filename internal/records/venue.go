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

// VenueOf returns the settings that the day history notes of a replica's configuration.
func VenueOf(c *config.Config) Venue {
	zone, _ := time.LoadLocation(c.Day.TimeZone) // nil after an error, which the check reports
	return Venue{Cluster: c.Cluster, Limits: c.BookLimits(), Zone: zone}
}

// RemoveBesideJournal removes the archive, the older ids, the files for statements and the day
// history of a journal.
func RemoveBesideJournal(dir string) error {
	return errors.Join(archive.Remove(filepath.Join(dir, config.ArchiveDir)), oldids.Remove(filepath.Join(dir, config.IDsDir)),
		removeStatements(filepath.Join(dir, config.StatementsDir)), Remove(dir))
}

// removeStatements leaves other files, and the folder if it has any.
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
