package main

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"exchange/internal/cli/textfile"
	"exchange/internal/doctor"

	"github.com/spf13/cobra"
)

func doctorCommand() *cobra.Command {
	var file string
	var asJSON bool
	c := &cobra.Command{
		Use: "doctor [-c FILE]", Short: "Check whether this host can run a replica, and suggest fixes", Args: cobra.NoArgs,
		Long: `Checks this host for the replica of a configuration: its settings, disk and ports, and whether the other replicas that answer have
the same time, program and configuration. It compares the file's reference data with the cluster's. Without a file it checks the host for a demo. It changes nothing; to measure the journal's
disk it writes a small file there for a moment. Exit status 1 if there is a problem.`,
		Example: "  exchange doctor\n  exchange doctor -c replica-1.toml --json",
		RunE: func(c *cobra.Command, _ []string) error {
			checks, err := doctor.Diagnose(file)
			if err != nil {
				return err
			}
			problems := 0
			for i := range checks {
				if checks[i].State == doctor.Problem {
					problems++
				}
			}
			if asJSON {
				err = printJSON(c.OutOrStdout(), map[string]any{"schema": "exchange.doctor/v1", "checks": checks, "problems": problems})
			} else {
				err = printChecks(c.OutOrStdout(), checks)
			}
			if err == nil && problems > 0 {
				err = failed(fmt.Errorf("problems found: %d; see above", problems))
			}
			return err
		},
	}
	c.Flags().StringVarP(&file, "config", "c", "", "the replica's configuration file (default: check for a demo)")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}

func printChecks(out io.Writer, checks []doctor.Check) error {
	w, paint := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0), colours(out)
	for _, c := range checks {
		line := c.Found
		if c.Advice != "" {
			line += "; " + c.Advice
		}
		line = strings.ReplaceAll(textfile.Printable(line), "\n", " ")
		state := c.State
		switch c.State { // the same number of bytes in each, for the columns
		case doctor.OK:
			state = paint.green(state)
		case doctor.Warning:
			state = paint.yellow(state)
		case doctor.Problem:
			state = paint.red(state)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", state, c.Name, line)
	}
	return w.Flush()
}
