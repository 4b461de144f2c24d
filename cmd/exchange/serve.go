package main

import (
	"errors"
	"fmt"
	"os"

	"exchange/consensus/journal"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/daemon"
	"exchange/internal/gateway"
	"exchange/internal/lab/drill/disk"

	"github.com/spf13/cobra"
)

func serveCommand() *cobra.Command {
	o := daemon.Options{Terminal: onTerminal(os.Stderr), Colour: bool(colours(os.Stderr))}
	var drillDisk, drillClock string
	var ofDemo config.Demo
	var disposable bool
	c := &cobra.Command{
		Use: "serve -c FILE", Short: "Run one replica, from a configuration file or as a new member", Args: cobra.NoArgs,
		SuggestFor: []string{"start"},
		Long: `Runs one replica of a cluster until SIGINT or SIGTERM. On SIGTERM a leader hands over to another
replica before it stops. SIGHUP reads the configuration again. The log level, certificates and their authorities change at once. The log
names the changes that need a restart. The file's reference data only bootstraps the market, so a reload fails if it has
an edit that exchange admin has not made.

A replica with an empty directory asks the other members whether the cluster exists. If it does, the replica joins it. Otherwise
it waits, because its disk may just not be mounted. To bootstrap a new cluster, start all voters and run exchange found.
--found bootstraps one at the start, even without the missing voters. Use it only if the
cluster has never run, or if its orders are lost. With durability none, start all voters with --found after all have ended.

A new host of a running cluster needs no file: give it --id and --join, and add it with exchange admin member add. It gets the
cluster's settings from that member, and keeps them in --dir. The same command starts it again, also when that member is gone.`,
		Example: `  exchange config print-defaults > replica-1.toml
  exchange serve -c replica-1.toml
  exchange serve --id 4 --join 10.0.0.1:9151 --dir /var/lib/exchange`,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.File == "" && o.Join.Address == "" {
				return errors.New("--config is missing; name the replica's file with -c FILE, or a running member with --id ID --join ADDRESS")
			}
			o.Drill = func(cfg *config.Config) {
				cfg.Demo, cfg.Records.Disposable = ofDemo, disposable
				useDrillFiles(cfg, drillDisk, drillClock)
			}
			return daemon.Run(o)
		},
	}
	c.Flags().StringVarP(&o.File, "config", "c", "", "the replica's TOML file")
	c.Flags().BoolVar(&o.Found, "found", false, "bootstrap a new cluster even if not all voters answer")
	c.Flags().StringVar(&o.LogFormat, "log-format", "auto", "json, text, or auto: text on a terminal, otherwise JSON")
	c.Flags().BoolVar(&o.Leashed, "leashed", false, "end when standard input is closed")
	c.Flags().StringVar(&drillDisk, "drill-disk", "", "file with requests for a disk that loses what was not synced")
	c.Flags().StringVar(&drillClock, "drill-clock", "", "file that says how far the clock is ahead")
	c.Flags().StringVar(&o.DrillPoison, "drill-poison", "", "panic at requests whose client id has this text")
	c.Flags().StringVar(&ofDemo.OpeningFile, "demo-opening", "", "clients wait while this file exists")
	c.Flags().Int64Var(&ofDemo.ResetAt, "demo-reset-at", 0, "when the demo was reset, in microseconds since 1970")
	c.Flags().BoolVar(&disposable, "demo-disposable", false, "keep only the recent daily records")
	_ = c.Flags().MarkHidden("demo-disposable")
	c.Flags().BoolVar(&ofDemo.ShowFIX, "demo-show-fix", false, "log the FIX messages")
	c.Flags().StringSliceVar(&ofDemo.SampleTraders, "demo-traders", nil, "senders whose FIX messages are not logged")
	_ = c.Flags().MarkHidden("demo-show-fix")
	_ = c.Flags().MarkHidden("demo-traders")
	_ = c.Flags().MarkHidden("demo-opening")
	_ = c.Flags().MarkHidden("demo-reset-at")
	_ = c.Flags().MarkHidden("drill-poison")
	_ = c.Flags().MarkHidden("leashed")
	_ = c.Flags().MarkHidden("drill-clock")
	_ = c.Flags().MarkHidden("drill-disk")
	c.Flags().StringVar(&o.Join.Address, "join", "", "in place of -c: a running member's http address, or https:// and its admin address")
	c.Flags().IntVar(&o.Join.ID, "id", 0, "with --join: this member's id")
	c.Flags().StringVar(&o.Join.Dir, "dir", config.Default().Dir, "with --join: the directory for this member's settings and journal")
	c.Flags().StringVar(&o.Join.Certificate, "tls-certificate", "", "with --join: PEM file with this member's certificate, for the name replica-ID.CLUSTER")
	c.Flags().StringVar(&o.Join.Key, "tls-key", "", "with --join: PEM file with the key of --tls-certificate")
	c.Flags().StringVar(&o.Join.Authority, "tls-authority", "", "with --join: PEM file with the authority that signed the members' certificates")
	for _, flag := range []string{"join", "id", "dir", "tls-certificate", "tls-key", "tls-authority"} {
		c.MarkFlagsMutuallyExclusive("config", flag)
	}
	return c
}

// useDrillFiles lets a drill control the replica's disk and clock, or only its clock, through files
// of requests (package drill/disk). An empty name leaves the real one.
func useDrillFiles(cfg *config.Config, diskFile, clockFile string) {
	if diskFile != "" {
		cfg.JournalDisk, cfg.ClockError = disk.Over(journal.SystemDisk(), diskFile), disk.ClockError(diskFile)
	}
	if clockFile != "" {
		cfg.ClockError = disk.ClockError(clockFile)
	}
}

func cleanCommand() *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "clean", Short: "Remove the files of killed clusters from this host", Args: cobra.NoArgs,
		Long: `Removes the files of clusters on this host that are no longer running. Running clusters are not touched. demo and drill do the same
when they start. The replicas of a killed demo end by themselves. With --dir it also removes the market of a demo on disk.

--dir also cleans the directory of replicas that were started with serve, and sets their journals aside under other names. To begin
an empty cluster, stop all replicas, clean their directories, and start all of them. To keep the orders, see exchange recover.`,
		Example: "  exchange clean\n  exchange clean --dir /tmp/my-demo",
		RunE: func(c *cobra.Command, _ []string) error {
			cleaned, err := cluster.Clean(dir)
			for _, d := range cleaned {
				if d.Served {
					fmt.Fprintln(c.OutOrStdout(), "removed the replicas' files in", d.Dir+": their next start counts as the first one")
				} else {
					fmt.Fprintln(c.OutOrStdout(), "removed", d.Dir)
				}
				for _, name := range d.Aside {
					fmt.Fprintln(c.OutOrStdout(), "  set a journal aside as", name+": give it its old name to continue with its orders, or remove it")
				}
				for _, name := range d.Kept {
					fmt.Fprintln(c.OutOrStdout(), "  kept", name+": it was changed after the cluster had made it")
				}
			}
			if err == nil && len(cleaned) == 0 {
				fmt.Fprintln(c.OutOrStdout(), "nothing to remove")
			}
			return err
		},
	}
	c.Flags().StringVar(&dir, "dir", "", "directory of one cluster (default: all clusters that were started without --dir)")
	return c
}

func hashPeerCommand() *cobra.Command {
	return &cobra.Command{
		Use: daemon.HashPeer, Hidden: true, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return gateway.ServeHashes(c.InOrStdin(), c.OutOrStdout())
		},
	}
}
