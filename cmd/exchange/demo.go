package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"exchange/internal/bridge"
	"exchange/internal/cluster"
	"exchange/internal/demo"
	"exchange/internal/demo/market"
	"exchange/internal/localcluster"

	"github.com/spf13/cobra"
)

// demoOptions are the flags of demo.
type demoOptions struct {
	demo.Options
	length  time.Duration
	quiet   bool
	showFIX bool
}

func demoCommand() *cobra.Command {
	var o demoOptions
	c := &cobra.Command{
		Use: "demo", Short: "Run a cluster on this host, with sample instruments and traders", Args: cobra.NoArgs,
		SuggestFor: []string{"start"},
		Long: `Starts a cluster of replica processes with sample instruments, and sample traders that send orders over FIX, and shows the trades.
Ctrl-C ends all processes and removes all files, unless the market is on disk (see below). The address printed first is a web page with the market, order entry, and a button
that kills the leader; kill -9 from another terminal does it too. The instrument AUC goes through a short day every three minutes,
with an opening and a closing auction.

For your own orders there are the FIX sessions CLIENT1 to CLIENT8, the OUCH accounts OUCH1 to OUCH4, and the instruments XYZ1 to
XYZ4, which the sample traders do not use. The firms BOT1 and BOT2 have API keys and funds. cluster.json in the cluster's directory
has all addresses, passwords and keys. With --dir the directory may contain other files; they are not changed.

With --dir and --durability disk or one-disk the market stays in the directory, and the next demo there continues it,
with the same passwords. A market file with a ranking, or with --listen, makes disk the default for a demo with --dir.
--fresh starts with an empty market, and exchange clean --dir removes it.

` + marketHelp,
		Example: `  exchange demo
  exchange demo --traders 0 --dir /tmp/my-demo --base-port 9100
  exchange demo --dir my-market --durability disk
  exchange demo --market sandbox --replicas 1
  exchange demo --market class.toml --listen 192.0.2.10 --dir class
  exchange demo --gateways 2
  exchange demo --nats
  exchange demo --for 30s --quiet`,
		RunE: func(c *cobra.Command, _ []string) (err error) {
			cluster.NoteStart(o.Dir)
			defer func() { cluster.NoteEnd(o.Dir, err) }()
			err = cmp.Or(localcluster.CheckReplicas(o.Replicas), checkServe(o.Serve),
				within("--traders", o.Traders, 0, cluster.SampleTraders),
				within("--gateways", o.Gateways, 0, cluster.MostMembers-o.Replicas))
			if err != nil {
				return err
			}
			if o.NATS && o.Durability == "none" {
				return errors.New("--nats with --durability none: the bridge reads the replicas' journals, and there would be none; choose memory or more")
			}
			if !c.Flags().Changed("durability") { // a market that continues has its own
				o.Durability = ""
			}
			if !c.Flags().Changed("replicas") {
				o.Replicas = 0
			}
			if c.Flags().Changed("market") {
				o.File, err = loadMarket(o.MarketFile)
				if err != nil {
					return err
				}
			}
			return runDemo(c.OutOrStdout(), o)
		},
	}
	f := c.Flags()
	f.IntVar(&o.Replicas, "replicas", 3, "replica processes: 3 survive one crash, 5 survive two")
	f.IntVar(&o.Gateways, "gateways", 0, "additional non-voters: they serve clients, and never lead")
	providerFlag(f, &o.Provider)
	serveFlag(f, &o.Serve)
	f.StringVar(&o.Dir, "dir", "", "directory of the cluster (default: a temporary one)")
	f.DurationVar(&o.length, "for", 0, "end after this time (default: at Ctrl-C)")
	f.IntVar(&o.Traders, "traders", 4, fmt.Sprintf("sample traders, 0 to %d", cluster.SampleTraders))
	f.IntVar(&o.BasePort, "base-port", 0, "first port (default: the first free hundred from 9100)")
	f.StringVar(&o.Durability, "durability", "memory", durabilityText)
	f.DurationVar(&o.RestartAfter, "restart-after", 2*time.Second, "restart a dead replica after this time; 0: never")
	f.DurationVar(&o.Heartbeat, "heartbeat", 0, heartbeatText)
	f.BoolVar(&o.Fresh, "fresh", false, "remove the market that an earlier demo left in --dir")
	f.BoolVar(&o.NATS, "nats", false, "also run a NATS server, and a bridge that publishes the trades and orders there")
	f.BoolVar(&o.quiet, "quiet", false, "do not print the trades")
	f.BoolVar(&o.showFIX, "show-fix", false, "print the FIX messages of your own sessions, without passwords")
	f.StringVar(&o.MarketFile, "market", "", "a market file, or one of the samples "+strings.Join(market.Samples, ", "))
	f.StringVar(&o.Listen, "listen", "", "also serve other hosts, over TLS, at this address or name of this host")
	c.MarkFlagsMutuallyExclusive("market", "traders")
	c.AddCommand(demoWaitCommand(), demoResetCommand(), demoSampleCommand())
	return c
}

// durabilityText describes the option of demo and drill.
const durabilityText = "where an order is stored before it is acknowledged: none, memory, one-disk or disk"

func runDemo(out io.Writer, o demoOptions) error {
	print, p := newPrinter(out), colours(out)
	if err := chooseProvider(&o.Provider, print.line); err != nil {
		return err
	}
	ctx, stop := untilInterrupted()
	defer stop()
	o.Notice = func(line string) { print.painted(p.yellow, "* "+line) }
	o.Say = print.say
	if o.showFIX {
		o.FIXMessage = print.say
	}
	if !o.quiet {
		o.Trade = print.goOn
	}
	d, err := demo.Start(ctx, o.Options)
	if err != nil {
		if ctx.Err() != nil {
			return nil // Ctrl-C while starting
		}
		return err
	}
	defer d.Stop()
	c := d.Cluster()
	f := c.Describe()
	said := append(pageLines(d, f, p), banner(c.Dir(), o.Dir != "", d.Leader, o.Serve, f, p)...)
	if o.File != nil {
		warnings := o.File.CurrencyWarnings()
		if o.Listen != "" {
			warnings = append(warnings, o.File.NetworkWarnings()...)
		}
		for _, warning := range warnings {
			o.Notice(warning)
		}
	}
	keys := keyLines(f, p)
	if !o.quiet && drawsOn(out) {
		const fewestTrades = 3
		columns, rows := terminalSize(out)
		rows -= len(said) + 3 // a blank line, one for the first notice, and the cursor's
		if rows-rowsOf(keys, columns) < fewestTrades {
			keys = nil // they would push the page's address off the screen
		}
		print.keep(max(rows-rowsOf(keys, columns), fewestTrades))
	}
	print.line(strings.Join(append(said, keys...), "\n") + "\n")
	if o.length > 0 {
		ctx, stop = context.WithTimeout(ctx, o.length)
		defer stop()
	}
	if err := d.Run(ctx); err != nil {
		return failed(err)
	}
	if traders, closed := d.Traders(); traders > 0 {
		print.line(fmt.Sprintf("* connections that the sample traders lost: %d", closed))
	}
	print.line("* stopping")
	if c.Lasts() {
		print.line("* the market stays in " + c.Dir() + "; the next demo with this --dir continues it")
	}
	return nil
}

// pageLines are the first lines that a demo prints: where people and programs find it.
func pageLines(d *demo.Demo, f cluster.File, p paint) []string {
	lines := []string{"page       " + p.bold(d.URL()) + "  market, orders, a leader to kill",
		"operator   " + d.OperatorURL() + "  daily tasks"}
	if public := d.PublicURL(); public != "" {
		lines = append(lines, "network    "+p.bold(public)+"  for other hosts; its ports have TLS")
	}
	if d.Handouts != "" {
		lines = append(lines, fmt.Sprintf("handouts   %s  keys and addresses of %d firms", d.Handouts, len(f.APIKeys)))
	}
	if f.NATS != "" {
		lines = append(lines, "nats       "+f.NATS+"  stream "+bridge.DefaultStream+": "+bridge.DefaultSubject+".trades.ABC …")
	}
	return lines
}
