package metrics

import (
	"path/filepath"
	"strings"
	"time"

	"exchange/consensus/journal"

	"github.com/prometheus/client_golang/prometheus"
)

// timedDisk measures how long the journal's syncs take. Its thread does them, not the loop.
type timedDisk struct {
	journal.Disk
	syncs prometheus.Observer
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

// TimeSyncs returns a disk that measures the syncs of another one, in classes from 50 µs to 3 s.
func TimeSyncs(disk journal.Disk) (journal.Disk, prometheus.Histogram) {
	syncs := prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "exchange_journal_sync_seconds", Help: "Latency of the journal's syncs to disk.",
		Buckets: prometheus.ExponentialBuckets(50e-6, 3, 11),
	})
	return timedDisk{disk, syncs}, syncs
}
