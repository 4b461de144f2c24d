package main

import (
	"errors"
	"fmt"

	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

func foundCommand() *cobra.Command {
	var t target
	c := &cobra.Command{
		Use: "found -c FILE", Short: "Bootstrap a new cluster from empty replicas that wait", Args: cobra.NoArgs,
		SuggestFor: []string{"bootstrap"},
		Long: `Replicas with empty directories wait, because their disks may just not be mounted. Start all
voters, and run this command once, on a voter's host. It waits up to 30 s for the first leader. It creates nothing if a voter does
not answer, or if a member has data. Do not put it into a script that runs at each start.`,
		Example: "  exchange found -c replica-1.toml",
		RunE: func(c *cobra.Command, _ []string) error {
			if t.config == "" {
				return errors.New("--config is missing; name the file of this host's replica with -c FILE")
			}
			api := remote.NewClient()
			cfg, err := t.logInWithFile(api, "")
			if err != nil {
				return err
			}
			ctx, stop := untilInterrupted()
			defer stop()
			s, created, err := api.Found(ctx, cfg, func(why string) { fmt.Fprintln(c.ErrOrStderr(), why) })
			if err != nil {
				return failed(unlessStopped(ctx, err))
			}
			result := "runs already, so nothing was changed"
			if created {
				result = "runs now"
			}
			fmt.Fprintf(c.OutOrStdout(), "the cluster %s %s; replica %d leads\n", cfg.Cluster, result, s.Leader)
			return nil
		},
	}
	c.Flags().StringVarP(&t.config, "config", "c", "", "the configuration file of a voter on this host")
	return c
}
