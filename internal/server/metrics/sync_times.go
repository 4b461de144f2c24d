package metrics

import (
	"path/filepath"
	"strings"
	"time"

	"exchange/consensus/journal"

	"github.com/prometheus/client_golang/prometheus"
)

// timedDisk is a journal.Disk that measures how long syncs take. The syncs run on the journal's
// thread, so measuring does not delay the loop.
type timedDisk struct {
	journal.Disk
	syncs prometheus.Observer
}

var _ journal.Linker = timedDisk{}

func (d timedDisk) Create(name string, size int64) (journal.File, error) {
	f, err := d.Disk.Create(name, size)
	return d.wrap(name, f, err)
}

func (d timedDisk) Open(name string) (journal.File, error) {
	f, err := d.Disk.Open(name)
	return d.wrap(name, f, err)
}

func (d timedDisk) Link(from, to string) error { return journal.Link(d.Disk, from, to) }

// wrap wraps f in a timedFile if it is a segment, which is a file with log entries. No order waits
// for the syncs of other files.
func (d timedDisk) wrap(name string, f journal.File, err error) (journal.File, error) {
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

// TimeSyncs wraps a disk, so that the durations of the syncs of journal segments go into the
// returned histogram. The buckets range from 50 µs to 3 s.
func TimeSyncs(disk journal.Disk) (journal.Disk, prometheus.Histogram) {
	syncs := prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "exchange_journal_sync_seconds", Help: "Latency of the journal's syncs to disk.",
		Buckets: prometheus.ExponentialBuckets(50e-6, 3, 11),
	})
	return timedDisk{disk, syncs}, syncs
}
