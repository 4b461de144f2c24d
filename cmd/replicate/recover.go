package main

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"exchange/internal/replicate/cluster"

	"github.com/spf13/cobra"
)

func foundCommand(a application) *cobra.Command {
	return operatorCommand(a, &cobra.Command{
		Use: "found -c FILE", Short: "Bootstrap a new cluster",
		Long: `Replicas with empty directories never bootstrap a cluster by themselves, because their disks may just not be
mounted. Start all voters, and run this command once. It changes nothing if a replica has data.`,
		Example: fmt.Sprintf("  replicate %s found -c replica.toml", a.name),
	}, func(ctx context.Context, out io.Writer, cfg *cluster.Config) error {
		leader, created, err := cfg.Found(ctx)
		if err == nil && created {
			fmt.Fprintf(out, "the cluster is bootstrapped, and replica %d leads\n", leader)
		} else if err == nil {
			fmt.Fprintf(out, "nothing was changed: the cluster runs already, and replica %d leads\n", leader)
		}
		return err
	})
}

func recoverCommand(a application) *cobra.Command {
	var yes bool
	c := operatorCommand(a, &cobra.Command{
		Use: "recover -c FILE", Short: "Continue a cluster whose journals may lack acknowledged writes",
		Long: `The replicas wait for this command after a power cut with the durability memory, or after the loss of too many
journals. Start all replicas that you can. The command shows what may be lost. With --yes, the cluster continues
from the voter with the longest journal.`,
		Example: fmt.Sprintf("  replicate %[1]s recover -c replica.toml\n  replicate %[1]s recover -c replica.toml --yes", a.name),
	}, func(ctx context.Context, out io.Writer, cfg *cluster.Config) error {
		r, err := cfg.PlanRecovery(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "replica %d has the longest journal, up to entry %d\nwhat may be lost: %s\n",
			r.From.ID, r.From.Last.Index, cmp.Or(r.Doubts, "nothing"))
		if !yes {
			fmt.Fprintln(out, "nothing was changed; to continue from that journal, repeat the command with --yes")
			return nil
		}
		leader, err := cfg.Recover(ctx, r)
		if err == nil {
			fmt.Fprintf(out, "the cluster continues, and replica %d leads\n", leader)
		}
		return err
	})
	c.Flags().BoolVar(&yes, "yes", false, "continue, and give up the writes that the longest journal lacks")
	return c
}

// operatorCommand completes a command that acts on the cluster of a configuration file.
func operatorCommand(a application, c *cobra.Command, act func(context.Context, io.Writer, *cluster.Config) error) *cobra.Command {
	var file string
	c.Args = cobra.NoArgs
	c.RunE = func(c *cobra.Command, _ []string) error {
		cfg, err := cluster.FindConfig(a.name, "", file)
		if err != nil {
			return err
		}
		ctx, stop := untilInterrupted()
		defer stop()
		ctx, cancel := context.WithTimeout(ctx, startPatience)
		defer cancel()
		return failed(act(ctx, c.OutOrStdout(), cfg))
	}
	c.Flags().StringVarP(&file, "config", "c", "", "a replica's configuration file (default: the demo that is running)")
	return c
}
