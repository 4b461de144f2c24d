package server

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"exchange/consensus/replica"
	"exchange/internal/replicaapi"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
	"github.com/valyala/fasthttp/fasthttpadaptor"
)

// /metrics has this replica's figures for Prometheus. They are read when they are asked for, from
// what the loop publishes anyway. metrics_cluster.go, metrics_market.go, metrics_feed.go and
// metrics_disk.go have the names by subject.

// scrapesAtOnce bounds the answers that are made at one time.
const scrapesAtOnce = 4

// metricsHandler makes the handler of /metrics. With ?names=current it leaves out the old names.
func (r *Replica) metricsHandler() fasthttp.RequestHandler {
	handler := func(g prometheus.Gatherer) fasthttp.RequestHandler {
		return fasthttpadaptor.NewFastHTTPHandler(promhttp.HandlerFor(g, promhttp.HandlerOpts{
			MaxRequestsInFlight: scrapesAtOnce, ErrorHandling: promhttp.ContinueOnError, ErrorLog: scrapeFaults{r.log},
		}))
	}
	registry, old := r.metricsRegistry(), prometheus.NewRegistry()
	r.labelled(old).MustRegister(figures(r.oldFigures))
	all, current := handler(prometheus.Gatherers{registry, old}), handler(registry)
	return func(c *fasthttp.RequestCtx) {
		switch string(c.QueryArgs().Peek("names")) {
		case "", "all":
			all(c)
		case "current":
			current(c)
		default:
			c.Error("names: choose all or current", fasthttp.StatusBadRequest)
		}
	}
}

// labelled gives everything that is registered the label replica.
func (r *Replica) labelled(registry *prometheus.Registry) prometheus.Registerer {
	return prometheus.WrapRegistererWith(prometheus.Labels{"replica": strconv.Itoa(r.cfg.ID)}, registry)
}

// scrapeFaults writes to the log what could not be gathered.
type scrapeFaults struct{ log zerolog.Logger }

func (f scrapeFaults) Println(what ...any) {
	f.log.Error().Msg(strings.TrimSpace(fmt.Sprintln(what...)))
}

// metricsRegistry gathers what /metrics says.
func (r *Replica) metricsRegistry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	own := r.labelled(registry)
	own.MustRegister(figures(r.figures), collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if r.syncs != nil {
		own.MustRegister(r.syncs)
	}
	return registry
}

// figures is a collector of what a function gives. Which metrics there are depends on how far the
// replica is, so none are described before.
type figures func() []metric

func (figures) Describe(chan<- *prometheus.Desc) {}

// Collect runs on a goroutine of its own. A fault in it must not end the replica: the log says what
// is wrong, and the page has the other figures.
func (f figures) Collect(out chan<- prometheus.Metric) {
	defer func() {
		if p := recover(); p != nil {
			err := fmt.Errorf("%w: %v", errFigures, p)
			out <- prometheus.NewInvalidMetric(prometheus.NewInvalidDesc(err), err)
		}
	}()
	for _, m := range f() {
		out <- m.made()
	}
}

// figures are this replica's own. One that has not joined the cluster yet has few of them.
func (r *Replica) figures() []metric {
	all := append(buildMetrics(), r.readyMetrics()...)
	all = append(all, r.portMetrics()...)
	if r.cfg.JournalDir() != "" {
		all = append(all, journalDirMetrics(r.cfg.JournalDir())...)
	}
	all = append(all, r.records.metrics()...)
	if r.archive != nil {
		all = append(all, gauge("exchange_archive_bytes", "Disk space of older reports and feed messages.",
			r.archive.Bytes()))
	}
	s := r.status.Load()
	if s == nil {
		return all
	}
	all = append(all, clusterMetrics(s)...)
	all = append(all, stateMetrics(r.peers.States())...)
	all = append(all, peerMetrics(r.peers.Peers())...)
	all = append(all, marketMetrics(s)...)
	all = append(all, rejectionMetrics(r.outbox.Rejections)...)
	all = append(all, diskMetrics(s)...)
	all = append(all, feedMetrics(s, r.feed.Status())...)
	all = append(all, r.limitMetrics(s)...)
	all = append(all, turnMetrics(&s.Turns)...)
	return append(all, r.orderTimes.metric())
}

// errFigures is a fault in the program.
var errFigures = errors.New("the replica's figures cannot be read")

// metric is one value of /metrics, or a histogram.
type metric struct {
	name, means string
	kind        prometheus.ValueType
	value       float64
	labels      []string // names and values in turn
	// of a histogram: how many were at most so long, in s; value is their sum then
	buckets map[float64]uint64
	count   uint64
}

func gauge[N int | int64 | uint64 | float64](name, means string, value N, labels ...string) metric {
	return metric{name: name, means: means, kind: prometheus.GaugeValue, value: float64(value), labels: labels}
}

func counter[N int | int64 | uint64 | float64](name, means string, value N, labels ...string) metric {
	m := gauge(name, means, value, labels...)
	m.kind = prometheus.CounterValue
	return m
}

// flag is a gauge of 1 or 0.
func flag(name, means string, is bool, labels ...string) metric {
	value := 0
	if is {
		value = 1
	}
	return gauge(name, means, value, labels...)
}

// histogram is one of durations. counts has one class more than bounds, which are in ns, as sum is.
func histogram(name, means string, bounds []int64, counts []uint64, sum int64) metric {
	m := metric{name: name, means: means, value: float64(sum) / 1e9, buckets: map[float64]uint64{}}
	for class, n := range counts {
		if m.count += n; class < len(bounds) {
			m.buckets[float64(bounds[class])/1e9] = m.count
		}
	}
	return m
}

// made is the metric as Prometheus' client has it.
func (m *metric) made() prometheus.Metric {
	var names, values []string
	for i := 0; i < len(m.labels); i += 2 {
		names, values = append(names, m.labels[i]), append(values, m.labels[i+1])
	}
	desc := prometheus.NewDesc(m.name, m.means, names, nil)
	if m.buckets != nil {
		return prometheus.MustNewConstHistogram(desc, m.count, m.value, m.buckets, values...)
	}
	return prometheus.MustNewConstMetric(desc, m.kind, m.value, values...)
}

// buildMetrics says which program this is.
func buildMetrics() []metric {
	b := replicaapi.ThisBuild()
	return []metric{gauge("exchange_build_info", "1, with the version of the program as labels.", 1,
		"version", b.Version, "revision", b.Revision, "goversion", b.Go, "behaviour", fmt.Sprint(b.Behaviour))}
}

// turnMetrics has the times of the loop's turns, and the longest.
func turnMetrics(t *replica.TurnTimes) []metric {
	return []metric{
		histogram("exchange_loop_turn_seconds", "Turns of the replica's loop that had something to do: others wait meanwhile.", replica.TurnBounds[:], t.Counts[:], t.Sum),
		gauge("exchange_loop_longest_turn_seconds", "The longest turn in the last 10 to 20 seconds.", float64(t.Longest)/1e9),
		gauge("exchange_loop_longest_turn_alone_seconds",
			"The same of turns in which the loop did not wait for a processor.", float64(t.LongestAlone)/1e9),
	}
}

// oldFigures have names against the conventions of Prometheus. Users' dashboards may have them.
func (r *Replica) oldFigures() []metric {
	s := r.status.Load()
	if s == nil {
		return nil
	}
	return []metric{
		gauge("exchange_loop_longest_turn_ns", "Deprecated: use exchange_loop_longest_turn_seconds.", s.Turns.Longest),
		gauge("exchange_loop_longest_turn_alone_ns", "Deprecated: use exchange_loop_longest_turn_alone_seconds.",
			s.Turns.LongestAlone),
	}
}
