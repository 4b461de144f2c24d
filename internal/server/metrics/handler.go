package metrics

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/records"
	"exchange/internal/replicaapi"
	"exchange/internal/server/peers"
	"exchange/internal/server/ports"
	"exchange/internal/server/publish"
	"exchange/internal/state"
	"exchange/internal/store/archive"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
	"github.com/valyala/fasthttp/fasthttpadaptor"
)

// Replica is what the metrics are read from. Any goroutine may call the functions.
type Replica struct {
	Config *config.Config
	Log    zerolog.Logger
	// Status returns the last status that the loop has published; nil: none yet.
	Status func() *replicaapi.Status
	// Ready reports what /readyz says.
	Ready func() bool
	// Poisoned returns the command that the replica has died at twice.
	Poisoned func() (replica.Poison, bool)
	// MemberDifferences lists how the replica's file differs from the members in effect.
	MemberDifferences func() []string
	// Records returns nil if the replica keeps no day history.
	Records func() *records.Status

	Entry      *gateway.Entry
	Ports      *ports.Ports
	Peers      *peers.Monitor
	Feed       *publish.Feed
	Archive    *archive.Archive // nil: there is none
	Rejections *state.Rejections
	OrderTimes *OrderTimes
	REST       RESTCounts           // may be nil
	Syncs      prometheus.Histogram // nil: there is no journal
}

// scrapesAtOnce bounds the answers that are made at one time.
const scrapesAtOnce = 4

// Handler returns the handler of /metrics. With ?names=current it leaves out the old names.
func Handler(r *Replica) fasthttp.RequestHandler {
	handler := func(g prometheus.Gatherer) fasthttp.RequestHandler {
		return fasthttpadaptor.NewFastHTTPHandler(promhttp.HandlerFor(g, promhttp.HandlerOpts{
			MaxRequestsInFlight: scrapesAtOnce, ErrorHandling: promhttp.ContinueOnError, ErrorLog: scrapeErrors{r.Log},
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
	return prometheus.WrapRegistererWith(prometheus.Labels{"replica": strconv.Itoa(r.Config.ID)}, registry)
}

// scrapeErrors writes to the log what could not be gathered.
type scrapeErrors struct{ log zerolog.Logger }

func (f scrapeErrors) Println(what ...any) {
	f.log.Error().Msg(strings.TrimSpace(fmt.Sprintln(what...)))
}

// metricsRegistry gathers what /metrics says.
func (r *Replica) metricsRegistry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	own := r.labelled(registry)
	own.MustRegister(figures(r.figures), certificateFigures(r.Config), collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if r.Syncs != nil {
		own.MustRegister(r.Syncs)
	}
	return registry
}

// figures is a collector of what a function returns. Which metrics there are depends on how far the
// replica is, so none are described before.
type figures func() []metric

func (figures) Describe(chan<- *prometheus.Desc) {}

// Collect runs on a goroutine of its own. A panic in it must not end the replica: the log says what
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
	all = append(all, r.REST.metrics()...)
	if r.Config.JournalDir() != "" {
		all = append(all, journalDirMetrics(r.Config.JournalDir())...)
	}
	all = append(all, recordsMetrics(r.Records())...)
	if r.Archive != nil {
		all = append(all, gauge("exchange_archive_bytes", "Disk space of older reports and feed messages.",
			r.Archive.Bytes()))
	}
	s := r.Status()
	if s == nil {
		return all
	}
	all = append(all, clusterMetrics(s)...)
	all = append(all, standbyMetrics(s.Standby)...)
	all = append(all, stateMetrics(r.Peers.States())...)
	all = append(all, peerMetrics(r.Peers.Peers())...)
	all = append(all, clockMetric(r.Peers.ClockStatus(s.Time)))
	all = append(all, marketMetrics(s)...)
	all = append(all, rejectionMetrics(r.Rejections)...)
	all = append(all, diskMetrics(s)...)
	all = append(all, feedMetrics(s, r.Feed.Status())...)
	all = append(all, r.limitMetrics(s)...)
	all = append(all, turnMetrics(&s.Turns)...)
	return append(all, r.OrderTimes.metric())
}

// errFigures is a bug in the program.
var errFigures = errors.New("the replica's figures cannot be read")

// buildMetrics says which program this is.
func buildMetrics() []metric {
	b := replicaapi.ThisBuild()
	return []metric{gauge("exchange_build_info", "1, with the version of the program as labels.", 1,
		"version", b.Version, "revision", b.Revision, "goversion", b.Go, "behaviour", fmt.Sprint(b.Behaviour))}
}

// turnMetrics has the times of the loop's turns, and the longest.
func turnMetrics(t *replica.TurnTimes) []metric {
	return []metric{
		histogram("exchange_loop_turn_seconds", "Duration of the busy iterations of the replica's loop. Other work "+
			"waits during an iteration.", replica.TurnBounds[:], t.Counts[:], t.Sum),
		gauge("exchange_loop_longest_turn_seconds", "The longest iteration of the loop in the last "+
			"10 to 20 seconds.", float64(t.Longest)/1e9),
		gauge("exchange_loop_longest_turn_alone_seconds",
			"The longest such iteration in which the loop did not wait for a processor.", float64(t.LongestAlone)/1e9),
	}
}

// oldFigures have names against the conventions of Prometheus. Users' dashboards may have them.
func (r *Replica) oldFigures() []metric {
	s := r.Status()
	if s == nil {
		return nil
	}
	return []metric{
		gauge("exchange_loop_longest_turn_ns", "Deprecated: use exchange_loop_longest_turn_seconds.", s.Turns.Longest),
		gauge("exchange_loop_longest_turn_alone_ns", "Deprecated: use exchange_loop_longest_turn_alone_seconds.",
			s.Turns.LongestAlone),
	}
}
