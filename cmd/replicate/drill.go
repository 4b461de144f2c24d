package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"exchange/internal/cli"
	"exchange/internal/replicate/drill"

	"github.com/spf13/cobra"
)

func drillCommand(a application) *cobra.Command {
	c := &cobra.Command{
		Use: "drill", Short: "Break a test cluster under load, and check that nothing was lost",
		Example: fmt.Sprintf("  replicate %[1]s drill leader-kill --runs 50\n  replicate %[1]s drill leader-stop --runs 20 --json", a.name),
	}
	for _, s := range drill.Scenarios {
		c.AddCommand(scenarioCommand(a, s))
	}
	return c
}

func scenarioCommand(a application, s drill.Scenario) *cobra.Command {
	o := drill.Options{Dial: a.Dial}
	var asJSON bool
	c := &cobra.Command{
		Use: s.Name, Short: s.Short, Args: cobra.NoArgs,
		Long: `Starts a test cluster with clients that write and read, and does this again and again:
` + s.Short + `.
Then it checks that the history of requests is linearizable, and compares the data of the replicas.
Exit status 3 if it is not, or if replicas differ.`,
		Example: fmt.Sprintf("  replicate %s drill %s --runs 20", a.name, s.Name),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkCluster(a, &o.Cluster); err != nil {
				return err
			}
			if o.Runs < 1 || o.Clients < 1 || o.Cluster.Replicas < 3 {
				return errors.New("choose --runs and --clients of at least 1, and --replicas 3 or 5")
			}
			o.Progress = progress(o.Runs)
			ctx, stop := untilInterrupted()
			defer stop()
			report, err := drill.Run(ctx, s, o)
			if err != nil {
				return failed(cli.UnlessStopped(ctx, err))
			}
			if asJSON {
				err = printJSON(c.OutOrStdout(), report)
			} else {
				err = report.Print(c.OutOrStdout())
			}
			switch {
			case err != nil:
				return err
			case !report.Safe():
				return unsafe(fmt.Errorf("drill %s: safety violation; see the report", s.Name))
			case ctx.Err() != nil:
				return cli.ErrStopped
			case len(report.Unchecked) > 0:
				return failed(fmt.Errorf("drill %s: %d histories could not be checked in time", s.Name, len(report.Unchecked)))
			}
			return nil
		},
	}
	clusterFlags(c.Flags(), &o.Cluster)
	c.Flags().IntVar(&o.Runs, "runs", 10, "number of runs")
	c.Flags().IntVar(&o.Clients, "clients", 8, "clients, spread over the replicas")
	c.Flags().DurationVar(&o.Pause, "pause", time.Millisecond, "pause of a client between two requests")
	c.Flags().DurationVar(&o.Patience, "patience", 30*time.Second, "how long the cluster may take to be whole again")
	c.Flags().BoolVar(&o.Cluster.KeepLogs, "keep", false, "leave the replicas' logs in the directory")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}

// progressEvery is how often a line on standard error tells of the progress.
const progressEvery = 5 * time.Second

func progress(total int) func(done int) {
	last := time.Now()
	return func(done int) {
		if now := time.Now(); now.Sub(last) >= progressEvery {
			last = now
			fmt.Fprintf(os.Stderr, "%d of %d runs\n", done, total)
		}
	}
}
