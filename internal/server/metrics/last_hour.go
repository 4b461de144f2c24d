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
	// sampleEvery is the length of a slot of LastHour, and samplesKept how many slots an hour has.
	sampleEvery = 10 * time.Second
	samplesKept = int(time.Hour / sampleEvery)
)

// LastHour keeps this replica's rates and latencies for the operator's page, in memory.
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

// latencyCounts counts entries of the log by the classes of orderBounds.
type latencyCounts [len(orderBounds) + 1]uint64

// Sample is one slot. Every replica has the cluster's rates; only a leader has latencies.
type Sample struct {
	Time      int64         `json:"time"` // the slot's end, seconds since the Unix epoch
	Orders    float64       `json:"orders_per_second"`
	Trades    float64       `json:"trades_per_second"`
	Latencies latencyCounts `json:"latencies"`
}

// Start reads the counters once a second, until Stop.
func (h *LastHour) Start(status func() *replicaapi.Status, times *OrderTimes) {
	h.ticker.Start(time.Second, func() { h.read(status(), times) })
}

// Stop is called once.
func (h *LastHour) Stop() { h.ticker.Stop() }

// read closes a slot when the time of day enters the next one.
// So the slots of all replicas cover the same times.
func (h *LastHour) read(s *replicaapi.Status, times *OrderTimes) {
	var now totals
	// A replica that catches up or installs a state would show old orders as a burst.
	if s != nil && s.Role != "learner" && replica.Now()-s.DecidedAt < int64(sampleEvery/2) {
		now = totals{at: time.Now(), orders: s.Orders, trades: s.Trades}
		for class := range now.latencies {
			now.latencies[class] = times.counts[class].Load()
		}
	}
	h.add(now)
}

// add takes the counters. Their zero value says that they are not known now.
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

// Samples returns the slots, the oldest first.
func (h *LastHour) Samples() []Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.samples)
}

// HourPoint is one slot of the whole cluster. P50 and P99 are upper bounds in seconds, and absent
// if the slot had no order.
type HourPoint struct {
	Time   int64   `json:"time"`
	Orders float64 `json:"orders_per_second"`
	Trades float64 `json:"trades_per_second"`
	P50    float64 `json:"p50_seconds,omitempty"`
	P99    float64 `json:"p99_seconds,omitempty"`
}

// JoinSamples makes the cluster's last hour from the samples of its replicas, so that neither a
// restart nor a change of leader leaves a gap. For the rates, the first replica with a slot counts.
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

// percentile is the upper bound of the class that has it, in seconds; 0: nothing was counted. The
// last class has no bound, and returns that of the class before.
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
