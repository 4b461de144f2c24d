package records

import (
	"errors"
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

// RemoveBesideJournal removes the archive, the older ids and the day history of a journal.
func RemoveBesideJournal(dir string) error {
	return errors.Join(archive.Remove(filepath.Join(dir, config.ArchiveDir)), oldids.Remove(filepath.Join(dir, config.IDsDir)), Remove(dir))
}
