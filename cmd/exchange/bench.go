package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"exchange/internal/cli"
	"exchange/internal/lab/bench"

	"github.com/spf13/cobra"
)

func benchCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "bench WHAT", Short: "Measure a part of the exchange and a baseline in the same run",
		Example: "  exchange bench all\n  exchange bench rdma --provider tcp --json",
	}
	c.AddCommand(benchAllCommand(), benchRDMACommand(), benchReplicateCommand(), benchFailoverCommand(),
		benchDurabilityCommand(), benchBookCommand(), benchOUCHCommand(), benchOrdersCommand(), benchDayCommand(),
		benchFIXCommand(), benchRESTCommand(), benchFeedCommand(), benchWSCommand())
	return c
}

// benchProcessCommands are what the benchmarks start as their other processes.
func benchProcessCommands() (commands []*cobra.Command) {
	for name, run := range bench.Processes {
		commands = append(commands, &cobra.Command{
			Use: name + " SETTINGS", Hidden: true, Args: cobra.ExactArgs(1),
			RunE: func(_ *cobra.Command, args []string) error { return run(args[0], os.Stdin, os.Stdout) },
		})
	}
	return commands
}

// benchResult is a report or a summary.
type benchResult interface {
	comparable
	Print(io.Writer)
}

// asBenchmark makes c a command that checks its flags, completes the setup, runs a benchmark and
// prints the result. A result that comes with an error is printed too: it has what was measured.
func asBenchmark[R benchResult](c *cobra.Command, setup *bench.Setup, check func() error,
	run func(context.Context) (R, error)) *cobra.Command {
	asJSON := c.Flags().Bool("json", false, "print one JSON object")
	c.Args = cobra.NoArgs
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		if err := check(); err != nil {
			return err
		}
		if c.Flags().Lookup("provider") != nil {
			if err := chooseProvider(&setup.Provider, onStandardError); err != nil {
				return err
			}
		}
		setup.Binary, err = os.Executable()
		if err != nil {
			return err
		}
		ctx, stop := cli.UntilInterrupted()
		defer stop()
		hostUse := bench.WatchHost()
		result, err := run(ctx)
		if report, is := any(result).(*bench.Report); is && report != nil {
			report.Host = hostUse()
		}
		if none := *new(R); result != none && ctx.Err() == nil {
			if err := printBench(c.OutOrStdout(), result, *asJSON); err != nil {
				return err
			}
		}
		if err != nil {
			return failed(cli.UnlessStopped(ctx, err))
		}
		return nil
	}
	return c
}

func printBench[R benchResult](out io.Writer, result R, asJSON bool) error {
	if asJSON {
		return cli.PrintJSON(out, result)
	}
	result.Print(out)
	return nil
}

// allWithin is within for a flag that needs one or more values.
func allWithin(flag string, values []int, least, most int) error {
	if len(values) == 0 {
		return fmt.Errorf("%s is empty: choose %d to %d", flag, least, most)
	}
	return cmp.Or(within(flag, slices.Min(values), least, most), within(flag, slices.Max(values), least, most))
}

const (
	plainUsage = "send orders without Account and parties, and have no drop copies"
	peersBuilt = "; built with the Go toolchain, inside the source tree"
)

func benchAllCommand() *cobra.Command {
	var s bench.Setup
	c := &cobra.Command{
		Use: "all", Short: "The main figures on one page, with baselines and peers",
		Long: `Runs the benchmarks replicate, failover, durability, fix, ouch, orders and book, one after the other.
That takes several minutes; keep the machine otherwise idle. The help of each benchmark describes its baseline. --json
has all their figures.`,
		Example: "  exchange bench all\n  exchange bench all --with-peers --json > figures.json",
	}
	providerFlag(c.Flags(), &s.Provider)
	c.Flags().BoolVar(&s.WithPeers, "with-peers", false, "also measure Go's raft libraries and other FIX engines"+peersBuilt)
	return asBenchmark(c, &s, func() error { return nil },
		func(ctx context.Context) (*bench.Summary, error) { return bench.All(ctx, s, onStandardError) })
}

func benchBookCommand() *cobra.Command {
	o := bench.BookOptions{Progress: func(what string) { onStandardError("measuring " + what) }}
	var asJSON bool
	c := &cobra.Command{
		Use: "book [FILE…]", Short: "The order book with order-flow files, compared with a simple one",
		Long: `Plays order-flow files through the order book, with all its reports, numbers and checks, and through a
simple book of maps and sorted slices, alternately and in one process. Both must make the same trades. Without a FILE
it generates flows with 1 thousand, 10 thousand and 1 million resting orders, and with 100 instruments. Each order has
an Account and three parties, and the firm has a drop copy.

The times of the exchange's book are also given by kind of record. The memory is what its tables take, with room for
the flow's orders and client order ids. The fixed calculation never touches memory: its slow cases show how much the
machine itself disturbs.`,
		Example: "  exchange generate -o flow.bin --records 1000000 --prefill 5000\n  exchange bench book flow.bin\n  exchange bench book --single --json",
		RunE: func(c *cobra.Command, files []string) error {
			if err := atLeast("--passes", o.Passes, 1); err != nil {
				return err
			}
			o.Files = files
			hostUse := bench.WatchHost()
			report, err := bench.Book(o)
			if err != nil {
				return err
			}
			report.Host = hostUse()
			return printBench(c.OutOrStdout(), report, asJSON)
		},
	}
	c.Flags().IntVar(&o.Passes, "passes", 3, "how often each book plays each file")
	c.Flags().BoolVar(&o.Single, "single", false, "apply one command at a time, not 500")
	c.Flags().BoolVar(&o.Plain, "plain", false, plainUsage)
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}
