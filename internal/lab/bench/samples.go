package bench

import (
	"errors"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// samples is a distribution of times, ns, to 3 digits. A time above a minute counts as a minute.
type samples struct {
	h    *hdrhistogram.Histogram
	busy time.Duration // for the rate
	ops  int64
	// The field windows has the same times by their part of a long load, or is nil.
	windows []Window
}

func newSamples() *samples { return &samples{h: hdrhistogram.New(1, int64(time.Minute), 3)} }

func (s *samples) record(ns int64) { _ = s.h.RecordValue(min(max(ns, 1), int64(time.Minute))) }

// stretch adds operations that were done back to back, for the rate.
func (s *samples) stretch(ops int64, took time.Duration) { s.ops, s.busy = s.ops+ops, s.busy+took }

// add takes over another's samples.
func (s *samples) add(o *samples) {
	s.h.Merge(o.h)
	s.stretch(o.ops, o.busy)
}

func (s *samples) median() int64 { return s.h.ValueAtQuantile(50) }

func (s *samples) figure(name string, params with) Figure {
	f := Figure{Name: name, Params: params, P50: s.median(), P99: s.h.ValueAtQuantile(99),
		P999: s.h.ValueAtQuantile(99.9), Max: s.h.Max(), Samples: s.h.TotalCount(), Windows: s.windows}
	if s.busy > 0 {
		f.Rate = float64(s.ops) / s.busy.Seconds()
	}
	return f
}

// series collects the samples of several measurements, which take turns.
type series[K comparable] map[K]*samples

// of returns the samples of a measurement, new ones at first.
func (s series[K]) of(key K) *samples {
	if s[key] == nil {
		s[key] = newSamples()
	}
	return s[key]
}

// timeEach records the time of count calls, with one look at the clock between two calls.
func (s *samples) timeEach(count int, call func()) *samples {
	start := time.Now()
	last := time.Since(start)
	for range count {
		call()
		now := time.Since(start)
		s.record(int64(now - last))
		last = now
	}
	return s
}

// clockFigure is the distribution of what a look at the clock adds to a sample.
func clockFigure() Figure { return newSamples().timeEach(100_000, func() {}).figure("clock", nil) }

// meanFigure times work that is too short for the clock. Each sample is the mean of many calls.
func meanFigure(name string, work func()) Figure {
	const calls, stretches = 1000, 1000
	s := newSamples()
	for range stretches {
		start := time.Now()
		for range calls {
			work()
		}
		took := time.Since(start)
		s.record(int64(took) / calls)
		s.stretch(calls, took)
	}
	return s.figure(name, nil)
}

// together runs n workers at once and joins their samples; the rate is that of all of them. The
// workers get the time at which all their memory was allocated.
func together(n int, work func(i int, began time.Time, s *samples) error) (all *samples, err error) {
	parts, errs := make([]*samples, n), make(chan error, n)
	for i := range parts {
		parts[i] = newSamples()
	}
	began := time.Now()
	for i, s := range parts {
		go func() { errs <- work(i, began, s) }()
	}
	for range parts {
		if e := <-errs; err == nil || errors.Is(e, errRejected) { // a reject explains the other errors
			err = e
		}
	}
	took := time.Since(began)
	all = newSamples()
	for _, s := range parts {
		all.h.Merge(s.h)
	}
	all.stretch(all.h.TotalCount(), took)
	return all, err
}
