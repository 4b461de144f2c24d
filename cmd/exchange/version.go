package main

import (
	"fmt"

	"exchange/internal/replicaapi"

	"github.com/spf13/cobra"
)

func versionCommand() *cobra.Command {
	var asJSON bool
	c := &cobra.Command{
		Use: "version", Short: "Print the version of the program", Args: cobra.NoArgs,
		Example: "  exchange version\n  exchange version --json",
		RunE: func(c *cobra.Command, _ []string) error {
			b := replicaapi.ThisBuild()
			if asJSON {
				return printJSON(c.OutOrStdout(), map[string]string{
					"schema": "exchange.version/v1", "version": b.Version, "revision": b.Revision,
					"go": b.Go, "platform": b.Platform,
				})
			}
			line := "exchange " + b.Version
			if b.Revision != "" {
				line += " (" + b.Revision + ")"
			}
			fmt.Fprintf(c.OutOrStdout(), "%s %s %s\n", line, b.Go, b.Platform)
			return nil
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}
