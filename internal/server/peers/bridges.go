package peers

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/internal/disk"
	"exchange/internal/replicaapi"
)

// Bridges has the latest report about each NATS stream. Any goroutine may call its methods.
//
//  1. Each second, a bridge tells the replica that it reads how far its stream is complete.
//  2. The replicas exchange these reports when they compare states, and keep the latest ones. So
//     every later leader knows the stream, even if it was down or not yet a member.
//  3. Each replica keeps the reports in a file, so a dead bridge still shows after a restart.
//  4. An operator retires a stream with a further report, which spreads in the same way.
type Bridges struct {
	path string
	// now returns the market's time.
	now func() int64

	mu      sync.Mutex
	reports []replicaapi.BridgeReport // sorted by stream

	// saved has the reports that save last tried to write. Only open and save use it.
	saved []replicaapi.BridgeReport
}

const (
	// mostStreams bounds the reports. Retired streams are dropped first, and then the oldest.
	mostStreams = 64
	// mostAhead is how far a report may be ahead of this replica's market. A later report is from
	// before an operator has set the market's time back.
	mostAhead = int64(time.Minute)
	// saveEvery is how often the file is written while only the times of the reports change.
	saveEvery = time.Minute
	// bridgesFormat is the file's first line, in the form by which `exchange clean` knows the file.
	bridgesFormat = "bridges 00000000000000000001\n"
)

// Report notes that a stream has all events up to a time of the market.
func (b *Bridges) Report(stream string, published int64) {
	b.merge(replicaapi.BridgeReport{Stream: stream, At: b.now(), Published: published})
}

// Knows reports whether there is a report about a stream, which may be retired.
func (b *Bridges) Knows(stream string) bool {
	return slices.ContainsFunc(b.all(), func(r replicaapi.BridgeReport) bool { return r.Stream == stream })
}

// Retire removes a stream from the status until a bridge reports on it again.
func (b *Bridges) Retire(stream string) {
	for _, r := range b.all() {
		if r.Stream == stream {
			r.At, r.Retired = b.later(r.At, b.now())+1, true
			b.merge(r)
		}
	}
}

// Status describes the streams that are not retired.
func (b *Bridges) Status() (all []replicaapi.BridgeStatus) {
	for _, r := range b.all() {
		if !r.Retired {
			all = append(all, replicaapi.BridgeStatus{Stream: r.Stream, Lag: b.age(r.Published), Silent: b.age(r.At)})
		}
	}
	return all
}

// age returns how long ago a time of the market was. If the market's time was set back since then,
// age returns the distance, so that a dead bridge does not look alive.
func (b *Bridges) age(at int64) time.Duration {
	age := b.now() - at
	if age < -mostAhead {
		return time.Duration(-age)
	}
	return time.Duration(max(age, 0))
}

// later returns the more recent of two times of the market, even if that time was set back between
// them.
func (b *Bridges) later(x, y int64) int64 {
	if limit := b.now() + mostAhead; (x > limit) != (y > limit) {
		return min(x, y)
	}
	return max(x, y)
}

func (b *Bridges) all() []replicaapi.BridgeReport {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.reports)
}

// merge adds reports. Of several bridges of one stream, the one that is furthest counts.
func (b *Bridges) merge(reports ...replicaapi.BridgeReport) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range reports {
		i, known := slices.BinarySearchFunc(b.reports, r, byStream)
		if !known {
			b.reports = slices.Insert(b.reports, i, r)
			continue
		}
		own := &b.reports[i]
		own.Published = b.later(own.Published, r.Published)
		if b.later(own.At, r.At) != own.At {
			own.At, own.Retired = r.At, r.Retired
		}
	}
	if len(b.reports) > mostStreams {
		slices.SortStableFunc(b.reports, byImportance)
		b.reports = b.reports[:mostStreams]
		slices.SortFunc(b.reports, byStream)
	}
}

func byStream(x, y replicaapi.BridgeReport) int { return strings.Compare(x.Stream, y.Stream) }

func byImportance(x, y replicaapi.BridgeReport) int {
	switch {
	case x.Retired == y.Retired:
		return cmp.Compare(y.At, x.At)
	case x.Retired:
		return 1
	}
	return -1
}

// open reads the file, if there is one.
func (b *Bridges) open() error {
	text, err := os.ReadFile(b.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if err := json.Unmarshal(bytes.TrimPrefix(text, []byte(bridgesFormat)), &b.saved); err != nil {
		return fmt.Errorf("read %s: %w", b.path, err)
	}
	b.merge(b.saved...)
	return nil
}

// save writes the file if a stream is new or retired, or if its stored report is old.
func (b *Bridges) save() error {
	reports := b.all()
	similar := func(x, y replicaapi.BridgeReport) bool {
		return x.Stream == y.Stream && x.Retired == y.Retired && time.Duration(x.At-y.At).Abs() < saveEvery
	}
	if slices.EqualFunc(reports, b.saved, similar) {
		return nil
	}
	b.saved = reports
	text, err := json.Marshal(reports)
	if err != nil {
		return err
	}
	return disk.Replace(b.path, append([]byte(bridgesFormat), text...))
}

// keepBridges reads the file of the bridges, and keeps it up to date. That has a goroutine of its
// own, so that a hung disk delays no comparison of states.
func (s *Monitor) keepBridges() {
	warn := func(err error) {
		if err != nil {
			s.log.Warn().Err(err).
				Msg("cannot keep the list of bridges, so a dead bridge may not show after a restart; check dir")
		}
	}
	warn(s.Bridges.open())
	s.bridgesTicker.Start(compareEvery, func() { warn(s.Bridges.save()) })
}

// marketTime returns the time of the last applied command, or 0 while the replica starts.
func (s *Monitor) marketTime() int64 {
	if status := s.r.Status(); status != nil {
		return status.Time
	}
	return 0
}
