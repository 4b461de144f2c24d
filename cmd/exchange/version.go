package main

import (
	"fmt"

	"exchange/internal/cli/release"
	"exchange/internal/replicaapi"

	"github.com/spf13/cobra"
)

func versionCommand() *cobra.Command {
	var asJSON bool
	c := &cobra.Command{
		Use: "version", Short: "Print the program's version and commit", Args: cobra.NoArgs,
		Long: `Prints the version, the commit that the program was built from, and the highest cluster version that it supports.
exchange status shows the versions of the running replicas.

go build and go install record the commit in a git checkout, and in a source archive that git has written. With go run
the commit is unknown, unless you add -buildvcs=true.`,
		Example: "  exchange version\n  exchange version --json",
		RunE: func(c *cobra.Command, _ []string) error {
			b := replicaapi.ThisBuild()
			if asJSON {
				return printJSON(c.OutOrStdout(), map[string]any{
					"schema": "exchange.version/v1", "version": b.Version, "revision": b.Revision,
					"modified": b.Modified, "go": b.Go, "platform": b.Platform, "behaviour": b.ClusterVersion,
				})
			}
			fmt.Fprintf(c.OutOrStdout(), "exchange %s %s %s, cluster version %d\n",
				release.Built(), b.Go, b.Platform, b.ClusterVersion)
			return nil
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}
