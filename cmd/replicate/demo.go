package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/internal/cli/shell"
	"exchange/internal/localcluster"
	"exchange/internal/replicate/cluster"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// clusterFlags are the flags of commands that start a cluster on this host.
func clusterFlags(f *pflag.FlagSet, o *cluster.Options) {
	f.IntVar(&o.Replicas, "replicas", 3, "replica processes: 3 survive one crash, 5 survive two")
	f.StringVar(&o.Dir, "dir", "", "empty directory for the cluster (default: a temporary one)")
	f.IntVar(&o.BasePort, "base-port", 0, "first port (default: a free range from 6400)")
	f.StringVar(&o.Provider, "provider", "", "how replicas reach each other's memory: shm, tcp or verbs (default: shm, or tcp where shm cannot run)")
	f.StringVar(&o.Durability, "durability", "none", "none: no journal; memory: a journal that answers do not wait for; one-disk or disk: they wait for one replica's sync, or a majority's")
	f.DurationVar(&o.Heartbeat, "heartbeat", 0, "how often a replica reads each other's counter; longer on slow machines (default 7ms)")
}

func checkCluster(a application, o *cluster.Options) error {
	if err := localcluster.CheckReplicas(o.Replicas); err != nil {
		return err
	}
	o.Application = a.name
	return a.Check(&cluster.Config{Redis: o.Redis})
}

func demoCommand(a application) *cobra.Command {
	var o cluster.Options
	var length time.Duration
	var asJSON, quiet bool
	c := &cobra.Command{
		Use: "demo", Short: "Run a cluster on this host", Args: cobra.NoArgs,
		Long:    "Starts replicas on this host, ready for clients. Ctrl-C ends all processes and removes all files.\nTry it: kill -9 the leader's process from another terminal. cluster.json in its directory has the leader, process ids and addresses.",
		Example: fmt.Sprintf("  replicate %[1]s demo\n  replicate %[1]s demo --base-port 7000 --durability memory", a.name),
		RunE: func(c *cobra.Command, _ []string) error {
			if err := checkCluster(a, &o); err != nil {
				return err
			}
			o.Notice = func(line string) {
				if !asJSON && !quiet {
					fmt.Fprintln(c.OutOrStdout(), "*", line)
				}
			}
			return demo(c.OutOrStdout(), a, o, length, asJSON)
		},
	}
	clusterFlags(c.Flags(), &o)
	c.Flags().DurationVar(&o.RestartAfter, "restart-after", 2*time.Second, "start a replica that died again after this time; 0: never")
	c.Flags().DurationVar(&length, "for", 0, "end after this time (default: at Ctrl-C)")
	c.Flags().BoolVar(&quiet, "quiet", false, "print nothing after the addresses")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object when it is ready")
	return c
}

func demo(out io.Writer, a application, o cluster.Options, length time.Duration, asJSON bool) error {
	ctx, stop := untilInterrupted()
	defer stop()
	o.Sentinels = a.name == "redis"
	c, err := cluster.Start(o)
	if err != nil {
		return err
	}
	defer c.Stop()
	starting, cancel := context.WithTimeout(ctx, startPatience)
	s, err := c.WaitReady(starting)
	cancel()
	if ctx.Err() != nil {
		return nil
	}
	if err == nil {
		err = c.Describe(s)
	}
	if err != nil {
		return failed(err)
	}
	if asJSON {
		err = printJSON(out, demoReady{"replicate.demo/v1", a.name, c.Dir(), s})
	} else {
		err = printDemo(out, a, c, s, o.Dir)
	}
	if err != nil {
		return err
	}
	if length > 0 {
		ctx, cancel = context.WithTimeout(ctx, length)
		defer cancel()
	}
	c.Follow(ctx, s.Leader)
	o.Notice("stopping")
	return nil
}

// demoReady is what --json prints.
type demoReady struct {
	Schema      string `json:"schema"`
	Application string `json:"application"`
	Dir         string `json:"dir"`
	cluster.Survey
}

func printDemo(out io.Writer, a application, c *cluster.Cluster, s cluster.Survey, dir string) error {
	fmt.Fprintf(out, "%s runs on %d replicas. Clients connect to any of them:\n\n", a.name, len(s.Replicas))
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintln(w, "  REPLICA\tCLIENTS\tPID\t")
	for _, r := range s.Replicas {
		leads := ""
		if r.ID == s.Leader {
			leads = "leader"
		}
		fmt.Fprintf(w, "  %d\t%s\t%d\t%s\n", r.ID, r.Clients, c.PID(r.ID), leads)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if c.Members[0].Sentinel != "" {
		fmt.Fprint(out, "\nSentinels:")
		for _, m := range c.Members {
			fmt.Fprint(out, " ", m.Sentinel)
		}
		fmt.Fprintln(out)
	}
	fmt.Fprintln(out, "\nIn another terminal:")
	host, port, _ := strings.Cut(s.Replicas[0].Clients, ":")
	for _, line := range append(a.try(host, port), fmt.Sprintf("replicate %s status", a.name), fmt.Sprintf("kill -9 %d      # the leader: another one continues", c.PID(s.Leader))) {
		if dir != "" && strings.HasPrefix(line, "replicate ") { // only those without one are found
			line += " --dir " + shell.Word(dir)
		}
		fmt.Fprintln(out, "  "+line)
	}
	_, err := fmt.Fprintln(out, "\nCtrl-C ends all processes and removes all files.")
	return err
}
