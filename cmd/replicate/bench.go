package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"text/tabwriter"
	"time"

	"exchange/internal/replicate/bench"
	"exchange/internal/replicate/cluster"

	"github.com/spf13/cobra"
)

// benchOptions are the flags of bench.
type benchOptions struct {
	bench.Options
	asJSON bool
}

// command makes a bench command, which is called so.
func (o *benchOptions) command(called string, run func(context.Context, io.Writer) error) *cobra.Command {
	c := &cobra.Command{
		Use: "bench", Short: "Compare replicated servers with plain ones", Args: cobra.NoArgs,
		Long: `Starts the servers and measures them alternately, so that all have the same conditions: the latency of
writes with one client, and the rate of writes that several clients send many at a time. --json also has the latency
of reads.`,
		Example: fmt.Sprintf("  %[1]s\n  %[1]s --rounds 10 --json", called),
		RunE: func(c *cobra.Command, _ []string) error {
			if o.Rounds < 1 || o.Phase < time.Millisecond {
				return errors.New("choose --rounds of at least 1 and --phase of at least 1ms")
			}
			ctx, stop := untilInterrupted()
			defer stop()
			return run(ctx, c.OutOrStdout())
		},
	}
	c.Flags().IntVar(&o.Rounds, "rounds", 5, "how often each server is measured")
	c.Flags().DurationVar(&o.Phase, "phase", 300*time.Millisecond, "duration of each measurement")
	c.Flags().IntVar(&o.BasePort, "base-port", 0, "first port of the clusters (default: a free range from 6400)")
	c.Flags().BoolVar(&o.asJSON, "json", false, "print one JSON object")
	return c
}

func benchAllCommand() *cobra.Command {
	var o benchOptions
	return o.command("replicate bench", func(ctx context.Context, out io.Writer) error {
		all, text := o.NewRun(), out
		if o.asJSON {
			text = io.Discard
		}
		fmt.Fprintln(text, all.Machine)
		for _, a := range applications {
			if err := a.Check(new(cluster.Config)); err != nil {
				fmt.Fprintf(os.Stderr, "* %s is left out: %v\n", a.name, err)
				continue
			}
			r, err := o.measure(ctx, a)
			if err != nil {
				return failed(err)
			}
			all.Figures = append(all.Figures, r.Figures...)
			fmt.Fprintf(text, "\n%s\n", a.name)
			if err := printBench(text, r); err != nil {
				return err
			}
		}
		if o.asJSON {
			return printJSON(out, all)
		}
		return nil
	})
}

func benchCommand(a application) *cobra.Command {
	var o benchOptions
	var failovers int
	c := o.command("replicate "+a.name+" bench", func(ctx context.Context, out io.Writer) error {
		if err := a.Check(new(cluster.Config)); err != nil {
			return err
		}
		if failovers < 0 {
			return errors.New("choose --failovers of 0 or more")
		}
		r, err := o.measure(ctx, a)
		if err == nil && failovers > 0 {
			r.Failovers, err = bench.MeasureFailovers(ctx, failovers)
		}
		if err != nil {
			return failed(err)
		}
		if o.asJSON {
			return printJSON(out, r)
		}
		if err := printBench(out, r); err != nil || r.Failovers == nil {
			return err
		}
		return printFailovers(out, r.Failovers)
	})
	if a.name == "redis" {
		c.Flags().IntVar(&failovers, "failovers", 0, "also kill the leader this many times, and the master of plain "+
			"servers with Redis Sentinel")
	}
	return c
}

func (o *benchOptions) measure(ctx context.Context, a application) (*bench.Report, error) {
	return bench.Measure(ctx, a.name, o.Options, func(line string) {
		fmt.Fprintf(os.Stderr, "%s: %s\n", a.name, line)
	})
}

// printBench compares each peer with the last.
func printBench(out io.Writer, r *bench.Report) error {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', tabwriter.AlignRight)
	last := r.Peers[len(r.Peers)-1]
	fmt.Fprintln(w, "SERVER\tP50 µs\tP99 µs\tLATENCY\tPIPELINED/s\tRATE\t")
	for _, p := range r.Peers {
		fmt.Fprintf(w, "%s\t%.1f\t%.0f\t%.2f x\t%.0f\t%.2f x\t\n", p.Name, p.Median, p.Late, p.Median/last.Median, p.Rate, p.Rate/last.Rate)
	}
	fmt.Fprintf(w, "LATENCY and RATE are multiples of those of the last row (%s), in the same run.\n", last.Name)
	if r.Decide != 0 {
		fmt.Fprintf(w, "Replicated, one client: p50 %.1f µs from the proposal to the commit, %.1f µs from the execution.\n",
			float64(r.Replicate)/1e3, float64(r.Decide)/1e3)
	}
	return w.Flush()
}

func printFailovers(out io.Writer, all []*bench.Failover) error {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "\nLEADER KILLED\tTIMES\tNEXT WRITE P50 ms\tMAX ms\tACKNOWLEDGED\tLOST\t")
	for _, f := range all {
		fmt.Fprintf(w, "%s\t%d\t%.1f\t%.1f\t%d\t%d\t\n", f.Name, f.Kills, f.Median, f.Latest, f.Acknowledged, f.Lost)
	}
	return w.Flush()
}
