// Package bench compares replicated servers with plain ones. The servers take turns, so that all
// have the same machine.
package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"exchange/internal/cli/release"
	"exchange/internal/replicate/cluster"
)

// Run has the figures of all applications.
type Run struct {
	Schema  string   `json:"schema"`
	Machine string   `json:"machine"`
	Rounds  int      `json:"rounds"`
	Figures []figure `json:"figures"`
}

// figure is one distribution or rate, as `exchange bench` has them.
type figure struct {
	Name    string         `json:"name"`
	Params  map[string]any `json:"params"`
	P50     time.Duration  `json:"p50_ns,omitempty"`
	P99     time.Duration  `json:"p99_ns,omitempty"`
	P999    time.Duration  `json:"p99_9_ns,omitempty"`
	Max     time.Duration  `json:"max_ns,omitempty"`
	Rate    float64        `json:"rate_per_s,omitempty"`
	Samples int64          `json:"samples,omitempty"`
}

// Report is what was measured of one application.
type Report struct {
	Run
	Application string      `json:"application"`
	Replicate   int64       `json:"replicate_p50_ns"`
	Decide      int64       `json:"decide_p50_ns"`
	Peers       []*peer     `json:"peers"`
	Failovers   []*Failover `json:"failovers,omitempty"`

	write, read string // names of the figures
	basePort    int
	replicated  *cluster.Cluster
	stops       []func() // of what was started, in that order
}

// Options say how long to measure.
type Options struct {
	Rounds   int           // how often each server has its turn
	Phase    time.Duration // of each measurement in a turn
	BasePort int           // of the clusters; 0: a free one
}

// NewRun begins a run without figures.
func (o Options) NewRun() Run {
	return Run{Schema: "replicate.bench/v1", Machine: release.Machine(), Rounds: o.Rounds}
}

// Measure starts the peers of the application with a name, and gives each its turns. It passes
// lines for the user to progress.
func Measure(ctx context.Context, application string, o Options, progress func(string)) (*Report, error) {
	r := &Report{Run: o.NewRun(), Application: application, basePort: o.BasePort}
	defer func() {
		for _, stop := range slices.Backward(r.stops) {
			stop()
		}
	}()
	if err := starters[application](ctx, r); err != nil {
		return nil, err
	}
	for round := range o.Rounds {
		for _, p := range r.Peers {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			if err := p.measure(progress, func() error { return p.turn(o.Phase) }); err != nil {
				return nil, err
			}
		}
		progress(fmt.Sprintf("%d of %d rounds", round+1, o.Rounds))
	}
	for _, p := range r.Peers {
		r.sumUp(p)
	}
	p := r.Peers[slices.IndexFunc(r.Peers, func(p *peer) bool { return p.setup == "replicated" })]
	if err := p.measure(progress, p.writeAlone); err != nil {
		return nil, err
	}
	// Clients do not notice a dead follower, but the figures would be those of a smaller cluster.
	whole, err := waitReady(ctx, r.replicated)
	if err != nil {
		return nil, err
	}
	for _, one := range whole.Replicas {
		if s := one.Application; s != nil && s.Serving && s.Decide != 0 {
			r.Replicate, r.Decide = s.Replicate, s.Decide
			r.Figures = append(r.Figures, figure{Name: "execution_to_decision", Params: map[string]any{"application": application}, P50: time.Duration(s.Decide)})
		}
	}
	return r, nil
}

// timedWrites is of how many of its last writes a leader tells the times.
const timedWrites = 1 << 10

// writeAlone makes those single writes of one client, like the latencies.
func (p *peer) writeAlone() error {
	for range timedWrites {
		if err := p.clients[0].write(); err != nil {
			return err
		}
	}
	return nil
}

// sumUp adds a peer's figures.
func (r *Report) sumUp(p *peer) {
	params := func(clients, inFlight int) map[string]any {
		return map[string]any{"setup": p.setup, "clients": clients, "in_flight": inFlight, "bytes": len(benchValue)}
	}
	single := func(name string, took []time.Duration) figure {
		slices.Sort(took)
		n := len(took)
		return figure{Name: name, Params: params(1, 1), P50: took[n/2], P99: took[n*99/100], P999: took[n*999/1000], Max: took[n-1], Samples: int64(n)}
	}
	write, pipelined := single(r.write, p.writes), p.pipelined
	p.Median, p.Late, p.Rate = float64(write.P50)/1e3, float64(write.P99)/1e3, float64(pipelined)/p.busy.Seconds()
	r.Figures = append(r.Figures, write, figure{Name: r.write, Params: params(benchClients, p.clients[0].inBatch), Rate: p.Rate, Samples: pipelined})
	if len(p.reads) > 0 {
		r.Figures = append(r.Figures, single(r.read, p.reads))
	}
}
