package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli"
	"exchange/internal/lab/drill"
	"exchange/internal/lab/drill/week"

	"github.com/spf13/cobra"
)

func weekCommand() *cobra.Command {
	var o week.Options
	var stock []string
	var asJSON bool
	c := &cobra.Command{
		Use: "week", Short: week.Short, Args: cobra.NoArgs,
		Long: `Starts a test cluster with a daily schedule, and plays Wednesday to Tuesday in about a minute. To end a
day, it sets the clocks of its replicas and clients forward. The host's clock stays as it is.
The cluster has the files of ` + "`exchange config init`" + `, with TLS.
Add --durability disk for the durability of those files too.

The leader is killed during an end-of-day rollover, a replica is down on Saturday, and all replicas are stopped
over Sunday night. FIX clients keep their sequence numbers, reset them daily or weekly, come back with old
numbers and stored orders, or are away for the weekend while their orders fill. One reads slowly, and one logs
out while a fill is on its way. OUCH clients, drop copies and subscribers of the feed take part too.

At the end, each client's reports, the drop copies, the feed, the figures of REST and the output of
` + "`exchange trades`" + ` must agree trade by trade. No order may have been executed twice, or have outlived its day.
All firms pay fees, and each day a trade is cancelled. One firm trades on credit, cannot withdraw while it has a debt,
and settles every second day. After a restore from a backup, the rows of
` + "`exchange ledger`" + ` must give every balance. Exit status 3 if they disagree; 1 if the week could not be played to its end.

With --drawn, the seed draws four days from the operators' actions and from failures of processes and disks.
Market makers and a REST customer take part, and all views are compared at each replica on each day.

Stock QuickFIX clients play the FIX parts too, if ` + strings.Join(week.StockPrograms, " or ") + ` is in PATH.
fix/peers/install.sh in the source tree builds them. The report says which took part.`,
		Example: `  exchange drill week
  exchange drill week --durability disk --requests 500 --json
  exchange drill week --drawn --seed 7 --program /usr/bin/exchange
  exchange drill week --stock ~/bin/exchange-quickfixgo
  exchange drill week --stock none --keep --dir /tmp/week`,
		RunE: func(c *cobra.Command, _ []string) error {
			if !c.Flags().Changed("stock") {
				stock = week.Installed()
			} else if slices.Equal(stock, []string{"none"}) {
				stock = nil
			}
			return runWeek(c.OutOrStdout(), o, stock, asJSON)
		},
	}
	f := c.Flags()
	f.IntVar(&o.Requests, "requests", 40, "orders, cancels and replacements of each client on each day")
	f.StringSliceVar(&stock, "stock", nil, "programs of stock FIX clients, or none (default: those in PATH)")
	f.Uint64Var(&o.Seed, "seed", 0, "seed of the clients' orders, and of a drawn plan (default: a new one)")
	f.BoolVar(&o.Drawn, "drawn", false, "let the seed draw the plan, in place of the fixed one")
	f.StringVar(&o.Cluster.Binary, "program", "", "the exchange program to test (default: this one)")
	f.StringVar(&o.From, "from", "", "an older exchange program that a drawn plan begins with, and upgrades")
	testClusterFlags(f, &o.Cluster)
	f.Lookup("provider").Usage = "transport between the replicas: tcp, shm or verbs (default: tcp)"
	serveFlag(f, &o.Cluster.Serve)
	f.StringVar(&o.Cluster.Durability, "durability", replica.DurabilityMemory, "memory, one-disk or disk")
	f.DurationVar(&o.Cluster.Heartbeat, "heartbeat", 0, heartbeatText+"; a drawn plan takes 50ms")
	f.DurationVar(&o.Patience, "patience", 2*time.Minute, "timeout for any one answer")
	f.BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

func runWeek(out io.Writer, o week.Options, stock []string, asJSON bool) error {
	if err := errors.Join(
		within("--requests", o.Requests, 5, 5000), atLeast("--patience", o.Patience, 10*time.Second),
		threeOrFive(o.Cluster.Replicas), checkServe(o.Cluster.Serve),
	); err != nil {
		return err
	}
	if o.Cluster.Durability == replica.DurabilityNone {
		return errors.New("--durability none: a restart of all replicas needs journals; choose memory, one-disk or disk")
	}
	o.Cluster.Provider = cmp.Or(o.Cluster.Provider, "tcp")
	if err := replica.CanRun(o.Cluster.Provider); err != nil {
		return err
	}
	if _, err := exec.LookPath(o.Cluster.Binary); o.Cluster.Binary != "" && err != nil {
		return fmt.Errorf("--program: %w", err)
	}
	ctx, stop := untilInterrupted()
	defer stop()
	for _, program := range stock {
		s, err := week.AskStock(ctx, program)
		if err != nil {
			return fmt.Errorf("--stock: %w", err)
		}
		o.Stock = append(o.Stock, s)
	}
	if o.Seed == 0 {
		o.Seed = rand.Uint64()
		if o.Drawn {
			onStandardError(fmt.Sprint("the seed is ", o.Seed))
		}
	}
	o.Progress = func(done int, d week.Day) {
		onStandardError(fmt.Sprintf("day %d of %d, %s: %s", done, o.Days(), d.Weekday, d.What))
	}
	hostUse := drill.WatchHost()
	report, err := week.Run(ctx, o)
	warnOfBusyHost(hostUse())
	err = unlessStopped(ctx, err)
	switch {
	case err != nil:
		return failed(err)
	case asJSON:
		err = printJSON(out, report)
	default:
		report.Print(out)
	}
	const advice = "see the report; --keep --dir DIR leaves the replicas' logs"
	switch report.Verdict {
	case week.Disagrees:
		return cli.WithStatus(exitUnsafe, errors.New("drill week: the records disagree: "+advice))
	case week.Unfinished:
		return failed(unlessStopped(ctx, errors.New("drill week: the week was not played to its end: "+advice)))
	}
	return err
}
