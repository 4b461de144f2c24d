package server

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/disk"
	"exchange/internal/replicaapi"

	"github.com/prometheus/client_golang/prometheus"
)

func diskMetrics(s *replicaapi.Status) []metric {
	all := []metric{
		gauge("exchange_stored_index", "Last entry on this replica's disk.", s.StoredIndex),
		gauge("exchange_released_index", "Last entry whose reports and feed messages may leave the replica.",
			s.ReleasedIndex),
		flag("exchange_output_held", "1: the durability policy is not met, and no order is acknowledged: an alarm.",
			s.Held != ""),
		flag("exchange_durability_lowered", "1: a stronger durability was in force within the last 24 hours.",
			s.LoweredFrom != ""),
	}
	if s.Durability != "none" {
		all = append(all, gauge("exchange_journal_lag_entries", "Entries applied and not yet on this replica's disk.",
			s.AppliedIndex-min(s.StoredIndex, s.AppliedIndex)))
	}
	return all
}

// journalDirMetrics has what the file system says of the journal's directory.
func journalDirMetrics(dir string) (all []metric) {
	if free, size, err := disk.Space(dir); err == nil {
		all = append(all, gauge("exchange_journal_disk_free_bytes", "Free space on the disk of the journal.", free),
			gauge("exchange_journal_disk_size_bytes", "Size of the disk of the journal.", size))
	}
	var newest time.Time
	files, _ := filepath.Glob(filepath.Join(dir, "*.snapshot"))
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

// timedDisk measures how long the journal's syncs take. Its thread does them, not the loop.
type timedDisk struct {
	journal.Disk
	syncs prometheus.Observer
}

// newSyncTimes makes the histogram, from 50 µs to 3 s.
func newSyncTimes() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "exchange_journal_sync_seconds", Help: "How long the disk took to make journal entries lasting.",
		Buckets: prometheus.ExponentialBuckets(50e-6, 3, 11),
	})
}

func (d timedDisk) Create(name string, size int64) (journal.File, error) {
	f, err := d.Disk.Create(name, size)
	return d.over(name, f, err)
}

func (d timedDisk) Open(name string) (journal.File, error) {
	f, err := d.Disk.Open(name)
	return d.over(name, f, err)
}

func (d timedDisk) Link(from, to string) error { return journal.Link(d.Disk, from, to) }

// over measures the files of entries. Nobody waits for the other files.
func (d timedDisk) over(name string, f journal.File, err error) (journal.File, error) {
	if err != nil || !strings.Contains(filepath.Base(name), ".segment") {
		return f, err
	}
	return timedFile{f, d.syncs}, nil
}

type timedFile struct {
	journal.File
	syncs prometheus.Observer
}

func (f timedFile) Sync() error {
	begun := time.Now()
	err := f.File.Sync()
	f.syncs.Observe(time.Since(begun).Seconds())
	return err
}
