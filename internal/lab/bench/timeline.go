package bench

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// windowLength is the part of a long load that gets figures of its own.
const windowLength = 10 * time.Second

// Window has the times of the requests that were answered in one part of a load.
type Window struct {
	From    int   `json:"from_s"`
	P50     int64 `json:"p50_ns"`
	P99     int64 `json:"p99_ns"`
	Max     int64 `json:"max_ns"`
	Samples int64 `json:"samples"`
}

func (w Window) String() string {
	if w.Samples == 0 {
		return fmt.Sprintf("from %4d s: no answer", w.From)
	}
	return fmt.Sprintf("from %4d s: p50 %9s, p99 %9s, max %9s, %7d requests",
		w.From, nice(w.P50), nice(w.P99), nice(w.Max), w.Samples)
}

// timeline divides the samples of one load into windows. All connections share it.
type timeline struct {
	last     int // the index of the last window, which also takes the answers after the load's end
	progress func(what string)

	mu      sync.Mutex
	current *samples
	windows []Window
}

func newTimeline(load time.Duration, progress func(what string)) *timeline {
	return &timeline{last: int((load - 1) / windowLength), progress: progress, current: newSamples()}
}

// record adds the time of a request that was answered so long after the load's start.
func (t *timeline) record(answered time.Duration, ns int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.windows) < min(int(answered/windowLength), t.last) {
		t.endWindow()
	}
	t.current.record(ns)
}

func (t *timeline) endWindow() {
	f := t.current.figure("", nil)
	w := Window{From: len(t.windows) * int(windowLength.Seconds()), P50: f.P50, P99: f.P99, Max: f.Max, Samples: f.Samples}
	t.windows = append(t.windows, w)
	t.current.h.Reset()
	t.progress("  " + w.String())
}

// end returns all windows. The load must have ended.
func (t *timeline) end() []Window {
	t.endWindow()
	return t.windows
}

// printWindows writes the windows of the figures that have any.
func printWindows(w io.Writer, figures []Figure) {
	for _, f := range figures {
		if len(f.Windows) > 0 {
			fmt.Fprintln(w)
			printSentences(w, fmt.Sprintf("Every ten seconds, %s (%s)", inWords(f.Name), paramText(f.Params)))
		}
		for _, window := range f.Windows {
			fmt.Fprintf(w, "  %v\n", window)
		}
	}
}
