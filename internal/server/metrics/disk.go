package metrics

import (
	"os"
	"path/filepath"
	"time"

	"exchange/internal/disk"
	"exchange/internal/records"
	"exchange/internal/replicaapi"
)

func diskMetrics(s *replicaapi.Status) []metric {
	all := []metric{
		gauge("exchange_stored_index", "Last entry on this replica's disk.", s.StoredIndex),
		gauge("exchange_released_index", "Last entry whose reports and feed messages may leave the replica.",
			s.ReleasedIndex),
		flag("exchange_output_held", "1: no order has been acknowledged for a second, because the durability "+
			"policy is not met.", s.HeldFor >= time.Second),
		flag("exchange_disk_failed", "1: the journal's disk hangs, or the journal is missing or damaged.",
			s.DiskFailure() != ""),
		flag("exchange_journal_repaired", "1: the replica has repaired its journal within the last hour.",
			s.JournalRepaired != ""),
		flag("exchange_disk_hung", "1: the journal has stored none of its waiting entries for 5 s.",
			s.DiskHung > 0),
		flag("exchange_disks_full", "1: too few voters have disk space, so new orders are refused.", s.DisksFull),
		flag("exchange_durability_lowered", "1: a stronger durability was in effect within the last 24 hours.",
			s.LoweredFrom != ""),
	}
	if s.Durability != "none" {
		all = append(all, gauge("exchange_journal_lag_entries", "Entries applied and not yet on this replica's disk.",
			s.AppliedIndex-min(s.StoredIndex, s.AppliedIndex)))
	}
	return all
}

// journalDirTimeout is how long a scrape waits for the journal's disk.
const journalDirTimeout = 2 * time.Second

// journalDirFigures returns a collector for journalDirMetrics. While the disk hangs, the collector
// repeats its last values, so that the scrape still delivers the other metrics.
func journalDirFigures(dir string) figures {
	if dir == "" {
		return func() []metric { return nil }
	}
	return disk.WithTimeout(journalDirTimeout, func() []metric { return journalDirMetrics(dir) })
}

// journalDirMetrics returns the size and the free space of the journal's disk, and the time of the
// newest snapshot.
func journalDirMetrics(dir string) (all []metric) {
	if free, size, err := disk.Space(dir); err == nil {
		all = append(all, gauge("exchange_journal_disk_free_bytes", "Free space on the disk of the journal.", free),
			gauge("exchange_journal_disk_size_bytes", "Size of the disk of the journal.", size))
	}
	var newest time.Time
	files, _ := filepath.Glob(filepath.Join(dir, "[0-9]*.snapshot"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil && info.ModTime().After(newest) {
			newest = info.ModTime()
		}
	}
	if !newest.IsZero() {
		all = append(all, gauge("exchange_snapshot_timestamp_seconds",
			"When the newest snapshot on this replica's disk was saved, since the Unix epoch.",
			float64(newest.UnixMilli())/1e3))
	}
	return all
}

// backupFigures returns a collector for the time of the file config.Config.BackupMark.
func backupFigures(mark string) figures {
	return disk.WithTimeout(journalDirTimeout, func() []metric {
		info, err := os.Stat(mark)
		if err != nil {
			return nil
		}
		return []metric{gauge("exchange_backup_timestamp_seconds", "When `exchange backup -c` last wrote a current "+
			"backup of this replica, since the Unix epoch. Before the first backup it is missing, "+
			"or 0 if `backup --keep` has been tried.", info.ModTime().Unix())}
	})
}

// recordsMetrics returns the metrics of the daily records, which are the files of each day's orders
// and trades. s is nil if the replica keeps none.
func recordsMetrics(s *records.Status) []metric {
	if s == nil {
		return nil
	}
	all := []metric{
		gauge("exchange_records_folders", "Days of orders and trades on this replica's disk.", s.Days),
		gauge("exchange_records_bytes", "Disk space used by the daily records.", s.Bytes),
		gauge("exchange_records_room_bytes", "Disk space that the daily records may use.", s.RoomBytes),
		flag("exchange_records_expiring", "1: the oldest day of the daily records expires within three days.", s.Expiring),
		flag("exchange_records_nearly_full", "1: the daily records will soon reach records.max_bytes, "+
			"or the journal's disk will soon be short.", s.NearlyFull),
		flag("exchange_records_disk_short", "1: the journal's disk has less than records.keep_free_bytes free, "+
			"or is so full that older lists are refused.", s.DiskShort),
		gauge("exchange_records_gaps", "Gaps in this replica's daily records.", s.Gaps),
		flag("exchange_records_failing", "1: entries cannot be added to the daily records, or old days "+
			"cannot be removed.", s.Failing),
		counter("exchange_records_removed_total", "Days of records, or parts of large days, that were removed.", s.Removed),
	}
	if !s.NextRemoval.IsZero() {
		all = append(all, gauge("exchange_records_next_removal_timestamp_seconds",
			"When the oldest day of the daily records expires, since the Unix epoch.", s.NextRemoval.Unix()))
	}
	return all
}
