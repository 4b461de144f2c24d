package metrics

import (
	"maps"
	"slices"
	"sync"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ticker"
)

const (
	// LastHour divides the time into slots of the length sampleEvery. samplesKept is the number of
	// slots in an hour.
	sampleEvery = 10 * time.Second
	samplesKept = int(time.Hour / sampleEvery)
)

// LastHour keeps this replica's rates and latencies of the last hour in memory, for the operator's
// page.
type LastHour struct {
	ticker ticker.Ticker

	mu      sync.Mutex
	before  totals
	samples []Sample // the oldest first
}

// totals are a replica's counters at one time.
type totals struct {
	at             time.Time
	orders, trades uint64
	latencies      latencyCounts
}

// latencyCounts counts log entries by their latency, in the buckets that orderBounds defines.
type latencyCounts [len(orderBounds) + 1]uint64

// Sample has the rates and latencies of one time slot. Every replica measures the rates of the
// whole cluster, but only the leader measures latencies.
type Sample struct {
	Time      int64         `json:"time"` // the end of the slot, in seconds since the Unix epoch
	Orders    float64       `json:"orders_per_second"`
	Trades    float64       `json:"trades_per_second"`
	Latencies latencyCounts `json:"latencies"`
}

// Start starts a goroutine that reads the counters once a second, until Stop is called.
func (h *LastHour) Start(status func() *replicaapi.Status, times *OrderTimes) {
	h.ticker.Start(time.Second, func() { h.read(status(), times) })
}

// Stop ends the goroutine that Start has started. It must be called only once.
func (h *LastHour) Stop() { h.ticker.Stop() }

// read reads the replica's counters, and passes them to the method add.
func (h *LastHour) read(s *replicaapi.Status, times *OrderTimes) {
	var now totals
	// Ignore the counters while the replica catches up or installs a state, because old orders
	// would appear as a burst.
	if s != nil && s.Role != "learner" && replica.Now()-s.DecidedAt < int64(sampleEvery/2) {
		now = totals{at: time.Now(), orders: s.Orders, trades: s.Trades}
		for class := range now.latencies {
			now.latencies[class] = times.counts[class].Load()
		}
	}
	h.add(now)
}

// add takes a reading of the counters, and stores a sample if the time of day has entered the next
// slot. Slots follow the time of day, so that they cover the same times on all replicas. The
// argument is the zero value if the counters are unknown. No sample is stored for a time in which
// the counters were unknown or went back.
func (h *LastHour) add(now totals) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, end := h.before, now.at.Truncate(sampleEvery)
	if end.Equal(before.at.Truncate(sampleEvery)) {
		return
	}
	h.before = now
	took := now.at.Sub(before.at)
	if took <= 0 || took > 2*sampleEvery || now.orders < before.orders || now.trades < before.trades {
		return
	}
	s := Sample{Time: end.Unix(), Orders: float64(now.orders-before.orders) / took.Seconds(),
		Trades: float64(now.trades-before.trades) / took.Seconds()}
	for class := range s.Latencies {
		s.Latencies[class] = now.latencies[class] - before.latencies[class]
	}
	h.samples = append(h.samples[max(0, len(h.samples)+1-samplesKept):], s)
}

// Samples returns a copy of the samples, the oldest first.
func (h *LastHour) Samples() []Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.samples)
}

// HourPoint has the rates and latencies of the whole cluster in one time slot. P50 and P99 are
// bounds of buckets, in seconds (see latencyCounts.percentile). They are left out if no latency was
// measured in the slot.
type HourPoint struct {
	Time   int64   `json:"time"`
	Orders float64 `json:"orders_per_second"`
	Trades float64 `json:"trades_per_second"`
	P50    float64 `json:"p50_seconds,omitempty"`
	P99    float64 `json:"p99_seconds,omitempty"`
}

// JoinSamples merges the samples of all replicas into the cluster's last hour, so that neither a
// restart nor a change of leader leaves a gap. It adds up the latency counts of a slot, and takes
// the rates from the first replica that has the slot.
func JoinSamples(now time.Time, replicas ...[]Sample) []HourPoint {
	slots := map[int64]*Sample{}
	for _, s := range slices.Concat(replicas...) {
		if joined := slots[s.Time]; joined != nil {
			for class, n := range s.Latencies {
				joined.Latencies[class] += n
			}
		} else if s.Time > now.Add(-time.Hour).Unix() {
			slots[s.Time] = &s
		}
	}
	points := []HourPoint{}
	for _, at := range slices.Sorted(maps.Keys(slots)) {
		s := slots[at]
		points = append(points, HourPoint{at, s.Orders, s.Trades, s.Latencies.percentile(50), s.Latencies.percentile(99)})
	}
	return points
}

// percentile returns the upper bound of the bucket that contains the given percentile, in seconds.
// It returns 0 if nothing was counted. The last bucket has no upper bound, so the bound of the
// bucket before it is used.
func (c *latencyCounts) percentile(percent uint64) float64 {
	var total, below uint64
	for _, n := range c {
		total += n
	}
	for class, n := range c {
		below += n
		if n > 0 && 100*below >= percent*total {
			return time.Duration(orderBounds[min(class, len(orderBounds)-1)]).Seconds()
		}
	}
	return 0
}
