package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"exchange/internal/cli/outfile"
	"exchange/internal/cluster"
	"exchange/internal/inspect"
	"exchange/internal/lab/drill"
	"exchange/internal/lab/orderflow"
	"exchange/internal/play"

	"github.com/spf13/cobra"
)

func replayCommand() *cobra.Command {
	var through, asJSON, force bool
	var keep drill.Keep
	var every int
	o := cluster.Options{Durability: "memory"}
	window := 256
	var past journalReplay
	c := &cobra.Command{
		Use: "replay FILE", Short: "Play an order-flow file, or a replica's journal", Args: cobra.MaximumNArgs(1),
		Long: `Plays an order-flow file or a LOBSTER message file, and prints the result. With --cluster it sends the
orders over FIX to a test cluster, and takes the result from the execution reports and the replicas' state. Both ways
must print the same result.

With --journal it executes what a replica has on disk: up to a moment with --to, with all events (--events) or those of one order
(--order). The state hash is the one that exchange status showed after that command. The replica may be running.

The feed and the engine's books can be saved. marketdata/testdata/decode.py compares the books with those built from the feed.`,
		Example: "  exchange replay testdata/orderflow/small.bin\n  exchange replay testdata/orderflow/small.bin --cluster --json\n  exchange replay --journal exchange-data/replica-1.journal --order 4711",
		RunE: func(c *cobra.Command, args []string) error {
			if (past.dir == "") == (len(args) == 0) {
				return errors.New("give an order-flow FILE, or --journal DIR")
			}
			if past.dir != "" {
				if err := outfile.CheckAll(force, "--books-to", keep.Books); err != nil {
					return err
				}
				past.books, past.asJSON = keep.Books, asJSON
				return past.run(c.OutOrStdout())
			}
			if err := outfile.CheckAll(force, "--feed-to", keep.Feed, "--lines-to", keep.Lines, "--books-to", keep.Books); err != nil {
				return err
			}
			f, err := play.ReadWhole(args[0])
			if err != nil {
				return err
			}
			var result orderflow.Result
			if through {
				if err := chooseProvider(&o.Provider, onStandardError); err != nil {
					return err
				}
				ctx, stop := untilInterrupted()
				defer stop()
				if result, err = drill.Replay(ctx, f, o, window, keep, progress("orders", len(f.Records))); err != nil {
					return failed(unlessStopped(ctx, err))
				}
			} else {
				if keep.Lines != "" {
					return errors.New("--lines-to needs a cluster; add --cluster")
				}
				day, err := inspect.OpenDay(keep.Feed, keep.Books, every)
				if err != nil {
					return err
				}
				result = orderflow.PlayObserved(f, progress("orders", len(f.Records)), day.Observe)
				if err := day.Finish(); err != nil {
					return err
				}
			}
			if asJSON {
				return printJSON(c.OutOrStdout(), struct {
					Schema  string `json:"schema"`
					File    string `json:"file"`
					Cluster bool   `json:"cluster"`
					orderflow.Result
				}{"exchange.replay/v1", args[0], through, result})
			}
			printReplay(c.OutOrStdout(), args[0], through, result)
			return nil
		},
	}
	past.flags(c)
	f := c.Flags()
	f.BoolVar(&through, "cluster", false, "through a cluster of replica processes, over FIX")
	f.IntVar(&o.Replicas, "replicas", 3, "replica processes of the cluster")
	providerFlag(f, &o.Provider)
	f.StringVar(&o.Dir, "dir", "", "directory of the cluster (default: a temporary one)")
	f.IntVar(&o.BasePort, "base-port", 0, "first port (default: a free range)")
	f.IntVar(&window, "window", 256, "requests in flight")
	f.StringVar(&keep.Feed, "feed-to", "", "file for the feed, as a client gets it over SoupBinTCP")
	f.StringVar(&keep.Lines, "lines-to", "", "file for the datagrams of the replicas' MoldUDP64 lines, with --cluster")
	f.StringVar(&keep.Books, "books-to", "", "file for the engine's books at the end, order by order")
	outfile.ForceFlag(f, &force)
	f.IntVar(&every, "books-every", 10_000, "without --cluster, write the books' checksum to --books-to each time "+
		"after this many orders; 0: at the end only")
	f.BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

func printReplay(w io.Writer, file string, through bool, r orderflow.Result) {
	way := "one book"
	if through {
		way = "a cluster, over FIX"
	}
	fmt.Fprintf(w, "%s through %s\n", file, way)
	fmt.Fprintf(w, "  orders      %d (%d accepted, %d requests rejected)\n", r.Orders, r.Accepted, r.Rejected)
	fmt.Fprintf(w, "  trades      %d\n", r.Trades)
	fmt.Fprintf(w, "  volume      %d\n", r.Volume)
	fmt.Fprintf(w, "  resting     %d\n", r.Resting)
	fmt.Fprintf(w, "  trade hash  %s\n", r.TradeHash)
	fmt.Fprintf(w, "  state hash  %s\n", r.StateHash)
	fmt.Fprintf(w, "  seconds     %.3f (%.0f orders per second)\n", r.Seconds, float64(r.Orders)/max(r.Seconds, 1e-9))
}

func generateCommand() *cobra.Command {
	o := orderflow.DefaultOptions()
	var out string
	var force bool
	c := &cobra.Command{
		Use: "generate -o FILE", Short: "Generate an order-flow file from a seed", Args: cobra.NoArgs,
		Example: "  exchange generate -o flow.bin --seed 7 --records 1000000 --prefill 5000",
		RunE: func(c *cobra.Command, _ []string) error {
			if out == "" {
				return errors.New("-o FILE is missing: the file to write")
			}
			if err := outfile.Check("-o", out, true); err != nil {
				return err
			}
			f, err := orderflow.Generate(o, progress("records", o.Records))
			if err != nil {
				return err
			}
			if err := outfile.Write("-o", out, force, f.Encode); err != nil {
				return err
			}
			start := time.Now()
			r := orderflow.Play(f, nil)
			r.Seconds = time.Since(start).Seconds()
			printReplay(c.OutOrStdout(), out, false, r)
			return nil
		},
	}
	f := c.Flags()
	f.StringVarP(&out, "output", "o", "", "the file")
	outfile.ForceFlag(f, &force)
	f.Uint64Var(&o.Seed, "seed", o.Seed, "the same seed and options give the same file")
	f.IntVar(&o.Records, "records", o.Records, "records, prefill included")
	f.IntVar(&o.Prefill, "prefill", o.Prefill, "limit orders at the start, and roughly how many rest later")
	f.IntVar(&o.Symbols, "symbols", o.Symbols, "instruments")
	f.IntVar(&o.Span, "span", o.Span, "price range, ticks")
	f.IntVar(&o.Depth, "depth", o.Depth, "how far from the middle orders are placed, ticks")
	return c
}
