package bench

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// A row of a report takes 100 columns.
const (
	labelWidth = 41
	tableLine  = "%-*s %9s %9s %9s %9s %10s %7s"
)

// figureWords says what the figures are whose names do not say it.
var figureWords = map[string]string{
	"apply":                      "the exchange's book",
	"arithmetic":                 "baseline: a fixed calculation",
	"baseline_book":              "baseline: a simple book",
	"clock":                      "baseline: reading the clock",
	"encode":                     "encoding a report, alone",
	"floor_two_peers":            "baseline: plain copies to two processes",
	"highest_rate":               "peak throughput",
	"memory":                     "memory of the book's tables",
	"order_to_report":            "order-to-ack latency",
	"order_to_report_line_heard": "order-to-ack, with a MoldUDP64 receiver",
	"parse":                      "parsing an order, alone",
	"propose_to_decided":         "proposal to commit",
	"request_to_report":          "order-to-ack latency, with cancels",
	"rest_highest_rate":          "peak throughput over REST",
	overRing:                     "order-to-ack latency, shared memory",
	overRingHeard:                "the same, with a MoldUDP64 receiver",
	ringFloor:                    "baseline: an echo server, shared memory",
	durableFloor:                 "I/O baseline: only replicates and syncs",
	"raw_tcp":                    "baseline: an echo server",
	"raw_tcp_working":            "baseline: an echo server that works first",
	"websocket_cpu":              "processor time per message and client",
	"websocket_event":            "publication to WebSocket client",
}

// nameWords turns other names into words. Those of Failover end with a phase.
var nameWords = strings.NewReplacer("_to_first_decision_notice", ", phase 1: detection",
	"_to_first_decision_permission", ", phase 2: write permission", "_to_first_decision_catchup", ", phase 3: catch-up",
	"_to_first_decision_decision", ", phase 4: first commit", "_to_first_decision", " to first commit", "_", " ")

// inWords returns a figure's name for people.
func inWords(name string) string {
	return cmp.Or(figureWords[name], nameWords.Replace(name))
}

// Print writes the report for people.
func (r *Report) Print(w io.Writer) {
	fmt.Fprintf(w, "%s; %s\n", r.Machine, r.Date)
	if r.Durability != "" {
		fmt.Fprintf(w, "%d replicas, transport %s, durability %s\n", r.Replicas, r.Provider, r.Durability)
	} else if r.Provider != "" {
		fmt.Fprintf(w, "%d replicas, transport %s\n", r.Replicas, r.Provider)
	}
	if r.TLS {
		printSentences(w, "The replicas use TLS with each other and with the clients. The baselines have no TLS")
	}
	printSentences(w, r.Orders)
	fmt.Fprintf(w, "p50 is the median; 99 %% of the times are at most p99. A time includes %d ns for reading the clock.\n",
		r.Clock)
	fmt.Fprintf(w, "\n"+tableLine+"\n", labelWidth, "", "p50", "p99", "p99.9", "max", "per second", "samples")
	printFigures(w, slices.Concat(r.Figures, r.Floors), inWords)
	printFigures(w, r.Peers, func(name string) string { return cmp.Or(figureWords[name], name) }) // names of programs
	printWindows(w, slices.Concat(r.Figures, r.Floors))
	load := ""
	for _, c := range r.comparisons {
		if c.load != load {
			load = c.load
			fmt.Fprintf(w, "\n%s:\n", load)
		}
		fmt.Fprintf(w, "  %s\n", c.text)
	}
	for _, note := range r.Notes {
		fmt.Fprintln(w)
		printSentences(w, note)
	}
	if warning := hostWarning(r.Host); warning != "" {
		fmt.Fprintln(w)
		printSentences(w, warning)
	}
}

// printSentences writes a text and its full stop in lines of at most 100 columns.
func printSentences(w io.Writer, text string) {
	for len(text) >= 100 {
		end := strings.LastIndexByte(text[:100], ' ')
		if end < 0 {
			break
		}
		fmt.Fprintln(w, text[:end])
		text = text[end+1:]
	}
	if text != "" {
		fmt.Fprintf(w, "%s.\n", text)
	}
}

func printFigures(w io.Writer, figures []Figure, title func(name string) string) {
	for len(figures) > 0 {
		n := 1
		for n < len(figures) && figures[n].Name == figures[0].Name {
			n++
		}
		printGroup(w, title(figures[0].Name), figures[:n])
		figures = figures[n:]
	}
}

// printGroup writes figures of one name, under the parameters that they have in common.
func printGroup(w io.Writer, title string, figures []Figure) {
	common := maps.Clone(figures[0].Params)
	for _, f := range figures[1:] {
		maps.DeleteFunc(common, func(key string, value any) bool { return fmt.Sprint(f.Params[key]) != fmt.Sprint(value) })
	}
	heading := title
	if len(common) > 0 {
		heading += " (" + paramText(common) + ")"
	}
	switch f := figures[0]; {
	case len(figures) > 1:
		fmt.Fprintln(w, heading)
	case f.P50 == 0 && f.Rate == 0: // its parameters say all
		fmt.Fprintf(w, "%s\n  %s\n", title, strings.ReplaceAll(paramText(common), ", ", "\n  "))
		return
	default:
		printRow(w, heading, f)
		return
	}
	for _, f := range figures {
		own := maps.Clone(f.Params)
		maps.DeleteFunc(own, func(key string, _ any) bool { return common[key] != nil })
		printRow(w, "  "+paramText(own), f)
	}
}

// printRow writes a figure's numbers behind its label, or below one that is too long for that.
func printRow(w io.Writer, label string, f Figure) {
	if len(label) > labelWidth {
		fmt.Fprintln(w, label)
		label = ""
	}
	rate := ""
	if f.Rate > 0 {
		rate = fmt.Sprintf("%.0f", f.Rate)
	}
	fmt.Fprintf(w, tableLine+"\n", labelWidth, label, nice(f.P50), nice(f.P99), nice(f.P999), nice(f.Max), rate,
		fmt.Sprint(f.Samples))
}

func nice(ns int64) string {
	switch {
	case ns == 0:
		return ""
	case ns < 10_000:
		return fmt.Sprintf("%d ns", ns)
	case ns < 10_000_000:
		return fmt.Sprintf("%.1f µs", float64(ns)/1e3)
	}
	return fmt.Sprintf("%.1f ms", float64(ns)/1e6)
}

func paramText(p map[string]any) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(p)) {
		pairs = append(pairs, fmt.Sprint(strings.ReplaceAll(key, "_", " "), " ", p[key]))
	}
	return strings.Join(pairs, ", ")
}
