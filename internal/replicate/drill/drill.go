// Package drill breaks a cluster of this host under load, and checks what its clients saw: every
// read returns the last value written, whatever was killed.
package drill

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"exchange/internal/cli"
	"exchange/internal/replicate/cluster"
)

// Scenario is a way to break a cluster.
type Scenario struct {
	Name, Short string
	fault       func(r *run, leader int) error
}

// Scenarios are all there are.
var Scenarios = []Scenario{
	{"leader-kill", "kill -9 the leader and its server, and start it again", (*run).kill},
	{"leader-stop", "stop the leader for up to a second (SIGSTOP), while its connections stay open", (*run).pause},
}

// Options of a drill.
type Options struct {
	Cluster  cluster.Options
	Dial     Dial
	Runs     int
	Clients  int
	Pause    time.Duration // between two requests of a client
	Patience time.Duration // how long the cluster may take to be whole again
	Progress func(done int)
}

// Dial connects to the first address. A client that finds the leader itself may use the others too.
type Dial func(addresses []string, timeout time.Duration) (Client, error)

// Report is the outcome of a drill.
type Report struct {
	Schema      string `json:"schema"`
	Application string `json:"application"`
	Scenario    string `json:"scenario"`
	Runs        int    `json:"runs"`
	Clients     int    `json:"clients"`
	Count
	Wrong     []string `json:"wrong_keys"`     // their history has no order that explains it
	Unchecked []string `json:"unchecked_keys"` // the search took too long
	// all replicas have the same data there; 0: they do not
	EqualAt      uint64  `json:"equal_offset"`
	AnswerMedian float64 `json:"answer_p50_ms"` // from a fault to the next answer of a client
	AnswerLatest float64 `json:"answer_max_ms"`
	Seconds      float64 `json:"seconds"`
	Verdict      string  `json:"verdict"` // pass, fail or unfinished
}

// Safe tells whether nothing acknowledged was lost or out of date, and the replicas are equal.
func (r *Report) Safe() bool { return len(r.Wrong) == 0 && r.EqualAt != 0 }

// Print writes the report as text.
func (r *Report) Print(out io.Writer) error {
	verdict := "0 lost, 0 out of date"
	if len(r.Wrong) > 0 {
		verdict = fmt.Sprintf("WRONG answers for the keys %v", r.Wrong)
	}
	if len(r.Unchecked) > 0 {
		verdict += fmt.Sprintf("; %d keys could not be checked in time", len(r.Unchecked))
	}
	equal := fmt.Sprintf("all have the same data at offset %d", r.EqualAt)
	if r.EqualAt == 0 {
		equal = "they have DIFFERENT data"
	}
	_, err := fmt.Fprintf(out, `%s, %s: %d runs with %d clients in %.0f s
writes      %d acknowledged, %d without an answer
reads       %d, of %d keys: %s
replicas    %s
next answer p50 %.1f ms, max %.1f ms after the fault
%s
`, r.Application, r.Scenario, r.Runs, r.Clients, r.Seconds, r.Writes, r.Unknown, r.Reads, r.Keys, verdict, equal, r.AnswerMedian, r.AnswerLatest,
		r.Verdict)
	return err
}

// run is a drill under way.
type run struct {
	o       *Options
	cluster *cluster.Cluster
	load    *load
	ctx     context.Context
}

// Run starts a cluster, breaks it as often as asked, and checks everything. If the context ends
// after the first run, Run finishes the run under way, and checks what there is.
func Run(interrupted context.Context, s Scenario, o Options) (*Report, error) {
	ctx, hasResult, cancel := cli.Finishing(interrupted)
	defer cancel()
	c, err := cluster.Start(o.Cluster)
	if err != nil {
		return nil, err
	}
	defer c.Stop()
	r := &run{o: &o, cluster: c, ctx: ctx}
	addresses := cluster.ClientAddresses(c.Members)
	r.load = &load{pause: o.Pause, history: newHistory(), dial: func(at int) (Client, error) {
		first := at % len(addresses)
		return o.Dial(slices.Concat(addresses[first:], addresses[:first]), requestTimeout)
	}}
	if _, err := r.ready(); err != nil {
		return nil, err
	}
	loading, stop := context.WithCancel(ctx)
	defer stop()
	loaded := make(chan struct{})
	go func() {
		r.load.run(loading, o.Clients)
		close(loaded)
	}()
	runs := 0
	for runs < o.Runs && interrupted.Err() == nil {
		runs++
		if err := r.strike(s); err != nil {
			return nil, fmt.Errorf("run %d: %w", runs, err)
		}
		hasResult()
		o.Progress(runs)
	}
	stop()
	<-loaded
	return r.report(s, runs)
}

func (r *run) ready() (cluster.Survey, error) {
	ctx, cancel := context.WithTimeout(r.ctx, r.o.Patience)
	defer cancel()
	return r.cluster.WaitReady(ctx)
}

// strike lets the clients work for a moment, and then breaks the leader.
func (r *run) strike(s Scenario) error {
	now, err := r.ready()
	if err == nil {
		err = r.sleep(100*time.Millisecond, 400*time.Millisecond)
	}
	if err != nil {
		return err
	}
	r.load.outages.Begin(r.o.Clients)
	return s.fault(r, now.Leader)
}

func (r *run) sleep(least, most time.Duration) error {
	select {
	case <-time.After(least + rand.N(most-least)):
		return nil
	case <-r.ctx.Done():
		return r.ctx.Err()
	}
}

func (r *run) kill(leader int) error {
	r.cluster.Kill(leader)
	if err := r.sleep(100*time.Millisecond, 500*time.Millisecond); err != nil {
		return err
	}
	return r.cluster.Restart(leader)
}

func (r *run) pause(leader int) error {
	if _, err := r.cluster.Pause(leader); err != nil {
		return err
	}
	return cmp.Or(r.sleep(20*time.Millisecond, time.Second), r.cluster.Resume(leader))
}

func (r *run) report(s Scenario, runs int) (*Report, error) {
	if _, err := r.ready(); err != nil {
		return nil, err
	}
	reading, cancel := context.WithTimeout(r.ctx, r.o.Patience)
	defer cancel()
	if err := r.load.readAll(reading); err != nil {
		return nil, err
	}
	out := &Report{
		Schema: "replicate.drill/v1", Application: r.o.Cluster.Application, Scenario: s.Name, Runs: runs, Clients: r.o.Clients,
		EqualAt: r.equal(), Seconds: time.Since(r.load.history.began).Seconds(),
	}
	out.Wrong, out.Unchecked = r.load.history.check()
	out.Count = r.load.history.count
	if len(out.Wrong) > 0 {
		fmt.Fprintln(os.Stderr, "history of", out.Wrong[0])
		r.load.history.print(os.Stderr, out.Wrong[0])
	}
	out.AnswerMedian, out.AnswerLatest = r.load.outages.Milliseconds()
	switch {
	case !out.Safe():
		out.Verdict = "fail"
	case runs < r.o.Runs || len(out.Unchecked) > 0:
		out.Verdict = "unfinished"
	default:
		out.Verdict = "pass"
	}
	return out, nil
}

// equal compares the data of all replicas at one offset, and returns that; 0: they differ.
func (r *run) equal() uint64 {
	for until := time.Now().Add(r.o.Patience); time.Now().Before(until); time.Sleep(50 * time.Millisecond) {
		s := r.cluster.Ask(true)
		first, same := s.Replicas[0].Application, true
		for _, one := range s.Replicas {
			same = same && one.Application != nil && first != nil && one.Application.Offset == first.Offset
		}
		if !same {
			continue // one is behind
		}
		if one, _ := s.Differ(); one != 0 {
			return 0
		}
		return first.Offset
	}
	return 0
}
