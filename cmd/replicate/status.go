package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/internal/cli/release"
	"exchange/internal/membership"
	"exchange/internal/replicate/cluster"

	"github.com/spf13/cobra"
)

func statusCommand(a application) *cobra.Command {
	var dir, file string
	var asJSON, digest bool
	c := &cobra.Command{
		Use: "status", Short: "Show the leader, and the progress of each replica", Args: cobra.NoArgs,
		Long:    "Asks every replica. Exit status 1 if none serves clients, 3 if two have different data at the same offset.",
		Example: fmt.Sprintf("  replicate %[1]s status\n  replicate %[1]s status -c replica.toml --digest --json", a.name),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := cluster.FindConfig(a.name, dir, file)
			if err != nil {
				return err
			}
			s := cfg.Ask(digest)
			if asJSON {
				err = printJSON(c.OutOrStdout(), struct {
					Schema string `json:"schema"`
					cluster.Survey
				}{"replicate.status/v1", s})
			} else {
				err = printStatus(c.OutOrStdout(), s)
			}
			if one, other := s.Conflict(); err == nil && one != 0 {
				return unsafe(fmt.Errorf("replicas %d and %d have different data at the same offset; keep their directories and logs", one, other))
			}
			if err == nil && s.Leader == 0 {
				return failed(errors.New("no replica serves clients: see the reasons above. " + cluster.Commands(a.name)))
			}
			return err
		},
	}
	c.Flags().StringVar(&dir, "dir", "", "directory of a demo (default: the one that is running)")
	c.Flags().StringVarP(&file, "config", "c", "", "a replica's configuration file")
	c.Flags().BoolVar(&digest, "digest", false, "also compare all data (stops each server for a moment)")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	c.MarkFlagsMutuallyExclusive("dir", "config")
	return c
}

func printStatus(out io.Writer, s cluster.Survey) error {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintln(w, "REPLICA\tCLIENTS AT\tROLE\tAPPLIED\tOFFSET\tCLIENTS\tDURABILITY\tDIGEST")
	for _, r := range s.Replicas {
		if r.Error != "" {
			fmt.Fprintf(w, "%d\t%s\tdown\t-\t-\t-\t-\t-\n", r.ID, r.Clients)
			continue
		}
		role := membership.RoleText(r.Replica.Role, !r.Votes())
		digest := cmp.Or(r.Application.Digest, "-")
		fmt.Fprintf(w, "%d\t%s\t%s\t%d\t%d\t%d\t%s\t%.12s\n", r.ID, r.Clients, role, r.Replica.Applied, r.Application.Offset, r.Application.Clients, r.Replica.Durability, digest)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	programs := map[int]string{}
	for _, r := range s.Replicas {
		if a := r.Application; r.Error == "" {
			programs[r.ID] = release.Describe(cmp.Or(a.Version, "unknown"), a.Revision, a.Modified)
		}
	}
	for _, line := range release.Members(programs) {
		fmt.Fprintln(out, line)
	}
	if i := slices.IndexFunc(s.Replicas, func(r cluster.Report) bool { return r.Replica != nil && r.Replica.ClusterID != "" }); i >= 0 {
		fmt.Fprintln(out, "cluster id:", s.Replicas[i].Replica.ClusterID)
	}
	for _, r := range s.Replicas {
		reasons := []string{r.Error}
		if r.Replica != nil {
			reasons = append(reasons, r.Replica.Reason, r.Replica.Held, r.Application.Trouble)
			if hung := r.Replica.DiskHung.Round(time.Second); hung > 0 {
				reasons = append(reasons, fmt.Sprintf("its disk has hung for %v", hung))
			}
			if damage := r.Replica.JournalDamage; damage != "" {
				reasons = append(reasons, "its journal is missing or damaged, so its disk does not count: "+damage)
			} else if damage := r.Replica.JournalRepaired; damage != "" {
				reasons = append(reasons, "its journal was damaged within the last hour, and is repaired: "+damage)
			}
			reasons = append(reasons, r.Replica.Foreign...)
			if all := r.Application.FileDifferences; len(all) > 0 {
				reasons = append(reasons, "its file differs from the members in effect, which override it: "+strings.Join(all, "; "))
			}
		}
		for _, why := range reasons {
			if why != "" {
				fmt.Fprintf(out, "replica %d: %s\n", r.ID, why)
			}
		}
	}
	if conflict, _ := s.Conflict(); conflict == 0 {
		if one, other := s.Differ(); one != 0 {
			fmt.Fprintf(out, "replicas %d and %d hold different keys, so their values were not compared: "+
				"each evicts and expires items for itself\n", one, other)
		}
	}
	return nil
}
