package bench

import (
	"fmt"
	"slices"
	"time"

	"exchange/internal/cli/release"
	"exchange/internal/machine"
)

// Setup says how the replicas of a benchmark run.
type Setup struct {
	Provider, Durability string
	Binary               string // the exchange program
	// WithPeers measures other people's programs too. They are built from the source tree.
	WithPeers bool
	// Serve is the cluster's gateway.serve. AtFollower connects the clients to a follower.
	Serve      string
	AtFollower bool
	// TLS is used between the replicas and by FIX and OUCH clients, which all have passwords then.
	TLS bool
}

// Report is what a benchmark found: the object of `exchange bench WHAT --json`.
type Report struct {
	Schema     string `json:"schema"`
	Machine    string `json:"machine"`
	Date       string `json:"date"`
	Provider   string `json:"provider,omitempty"`
	Durability string `json:"durability,omitempty"`
	TLS        bool   `json:"tls,omitempty"`
	Replicas   int    `json:"replicas,omitempty"`
	// Orders says what orders were measured.
	Orders string `json:"orders,omitempty"`
	// cost of reading the clock, which is in each sample
	Clock   int64              `json:"clock_ns"`
	Figures []Figure           `json:"figures"`
	Floors  []Figure           `json:"floors"`
	Peers   []Figure           `json:"peers"`
	Ratios  map[string]float64 `json:"ratios"`
	// Notes say what is compared with what.
	Notes []string `json:"notes,omitempty"`
	// Host says what else the host did; nil: the system does not tell.
	Host *machine.HostUse `json:"host,omitempty"`

	comparisons []comparison // Ratios in words
}

// comparison is a ratio as a sentence. Those of one load are printed under it.
type comparison struct {
	load, text string
}

// Figure is one distribution, or one rate.
type Figure struct {
	Name    string         `json:"name"`
	Params  map[string]any `json:"params,omitempty"`
	P50     int64          `json:"p50_ns,omitempty"`
	P99     int64          `json:"p99_ns,omitempty"`
	P999    int64          `json:"p99_9_ns,omitempty"`
	Max     int64          `json:"max_ns,omitempty"`
	Rate    float64        `json:"rate_per_s,omitempty"`
	Samples int64          `json:"samples"`
	// Windows has the figures of every ten seconds of a long load.
	Windows []Window `json:"windows,omitempty"`
}

// with holds the parameters of a figure.
type with = map[string]any

// newReport begins a report about this machine.
func newReport(what string, s Setup, replicas int) *Report {
	return &Report{
		Schema: "exchange.bench." + what + "/v1", Machine: release.Machine(), Date: time.Now().UTC().Format(time.DateOnly),
		Provider: s.Provider, Durability: s.Durability, TLS: s.TLS, Replicas: replicas, Clock: clockFigure().P50,
		Figures: []Figure{}, Floors: []Figure{}, Peers: []Figure{}, Ratios: map[string]float64{},
	}
}

// ratio notes how many times as long a is as b: under the key for programs, and for people in a
// sentence that says what a and b are, and under which load.
func (r *Report) ratio(key string, a, b int64, load, aIs, bIs string) {
	if b > 0 {
		r.Ratios[key] = float64(a) / float64(b)
		text := fmt.Sprintf("%s takes %.2f times as long as %s", aIs, r.Ratios[key], bIs)
		r.comparisons = append(r.comparisons, comparison{load, text})
	}
}

// alias gives a ratio a second key, unless that is taken.
func (r *Report) alias(key, second string) {
	if ratio, ok := r.Ratios[key]; ok && r.Ratios[second] == 0 {
		r.Ratios[second] = ratio
	}
}

// pace is the time per operation at a figure's rate, in picoseconds.
func (f Figure) pace() int64 {
	if f.Rate == 0 {
		return 0
	}
	return int64(1e12 / f.Rate)
}

// groupByName moves each figure behind the earlier ones of its name.
func groupByName(figures []Figure) {
	first := map[string]int{}
	for i, f := range slices.Backward(figures) {
		first[f.Name] = i
	}
	slices.SortStableFunc(figures, func(a, b Figure) int { return first[a.Name] - first[b.Name] })
}
