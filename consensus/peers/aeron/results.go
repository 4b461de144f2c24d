package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
)

// figure is a row of the table.
type figure struct {
	title          string
	load           string // the value of --measure that gives the figure
	higherIsBetter bool
}

var (
	p50       = figure{"latency p50, µs", "latency", false}
	p99       = figure{"latency p99, µs", "latency", false}
	afterKill = figure{"failover after kill -9, ms", "failover", false}
	afterStop = figure{"failover after SIGSTOP, ms", "failover", false}

	figures = []figure{
		p50, p99, throughput("packed"), throughput("alone"), processorTime("packed"), processorTime("alone"),
		afterKill, afterStop,
	}
)

func throughput(load string) figure    { return figure{"orders a second, " + load, load, true} }
func processorTime(load string) figure { return figure{"processor µs an order, " + load, load, false} }

// results has the measured values.
type results map[series][]float64

type series struct {
	contestant *contestant
	figure     figure
	setting    setting
}

// add records a value, and returns it as text.
func (r results) add(e *contestant, f figure, s setting, value float64) string {
	key := series{e, f, s}
	r[key] = append(r[key], value)
	return f.title + ": " + rounded(value)
}

func (r results) merge(more results) {
	for key, values := range more {
		r[key] = append(r[key], values...)
	}
}

// best returns the setting with the best median, and its values. They are nil if there are none.
func (r results) best(e *contestant, f figure) (s setting, values []float64) {
	for key, other := range r {
		if key.contestant != e || key.figure != f {
			continue
		}
		if values == nil || median(other) > median(values) == f.higherIsBetter {
			s, values = key.setting, other
		}
	}
	return s, values
}

// print writes two tables in Markdown: the medians with their ranges, and the winning settings.
func (r results) print(w io.Writer, names []string) {
	r.printTable(w, "median (range)", names, func(_ setting, values []float64) string {
		least, most := rounded(slices.Min(values)), rounded(slices.Max(values))
		return fmt.Sprintf("%s (%s–%s)", rounded(median(values)), least, most)
	})
	r.printTable(w, "setting", names, func(s setting, _ []float64) string { return s.String() })
}

func (r results) printTable(w io.Writer, title string, names []string, cell func(setting, []float64) string) {
	fmt.Fprintf(w, "\n| %s | %s |\n|---|%s\n", title, strings.Join(names, " | "), strings.Repeat("---|", len(names)))
	for _, f := range figures {
		cells := make([]string, len(names))
		measured := false
		for i, name := range names {
			if s, values := r.best(contestants[name], f); values != nil {
				cells[i], measured = cell(s, values), true
			} else if slices.Contains(contestants[name].measures, f.load) {
				cells[i] = "failed"
			}
		}
		if measured {
			fmt.Fprintf(w, "| %s | %s |\n", f.title, strings.Join(cells, " | "))
		}
	}
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// rounded returns a positive value with three significant digits, and commas between thousands.
func rounded(value float64) string {
	decimals := 2 - int(math.Floor(math.Log10(value)))
	if decimals > 0 {
		return strconv.FormatFloat(value, 'f', decimals, 64)
	}
	unit := math.Pow10(-decimals)
	text := strconv.FormatFloat(math.Round(value/unit)*unit, 'f', 0, 64)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
