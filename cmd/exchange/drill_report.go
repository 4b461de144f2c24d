package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"exchange/internal/cli/outfile"
	"exchange/internal/lab/drill"

	"github.com/spf13/cobra"
)

func drillReportCommand() *cobra.Command {
	var d drillFlags
	c := &cobra.Command{
		Use: "report FILE", Short: "Show a saved report again", Args: cobra.ExactArgs(1),
		Long: `Shows the report that --out or --json of a drill has saved, as text or with --html as a page. The exit
status is 0 even if the drill failed.`,
		Example: `  exchange drill report results/report.json
  exchange drill report results/report.json --html report.html
  exchange drill report results/report.json --against yesterday/report.json --html report.html`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := d.files.Prepare(nil, 0); err != nil {
				return err
			}
			results, err := drill.Load(args[0])
			if err != nil {
				return err
			}
			if d.files.Page+d.files.JUnit != "" {
				return d.report(io.Discard, results, false)
			}
			return d.report(c.OutOrStdout(), results, false)
		},
	}
	c.Flags().StringVar(&d.files.Page, "html", "", "write the report to this file, with pictures, for a browser")
	c.Flags().StringVar(&d.files.JUnit, "junit", "", "write the report to this file, as JUnit's XML, for a build server")
	c.Flags().StringVar(&d.files.Against, "against", "", "report of an earlier run to compare with")
	outfile.ForceFlag(c.Flags(), &d.files.Force)
	return c
}

func compareCommand() *cobra.Command {
	var asJSON bool
	c := &cobra.Command{
		Use: "compare A B", Short: "Compare two saved reports", Args: cobra.ExactArgs(2),
		Long: `Shows the figures of the scenarios that both reports have side by side, and which are better or worse
in B. Times that differ by less than a tenth count as equal. Exit status 1 if B lost something, missed an objective
that A met, or failed a drill that A passed.`,
		Example: "  exchange drill compare yesterday/report.json today/report.json",
		RunE: func(c *cobra.Command, args []string) error {
			a, err := drill.Load(args[0])
			if err != nil {
				return err
			}
			b, err := drill.Load(args[1])
			if err != nil {
				return err
			}
			compared := drill.Compare(a, b)
			if len(compared.Drills) == 0 {
				return errors.New("the two reports have no scenario in common")
			}
			if asJSON {
				err = printJSON(c.OutOrStdout(), compared)
			} else {
				compared.Print(c.OutOrStdout())
			}
			if err == nil && compared.Verdict != "pass" {
				return failed(fmt.Errorf("%s is worse than %s: the lines marked ! show the differences", args[1], args[0]))
			}
			return err
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

// report writes the files, prints the results, and names the files last. alone: --json prints the
// report of the one scenario by itself.
func (d *drillFlags) report(out io.Writer, results *drill.Results, alone bool) error {
	written, err := d.files.Write(results) // first: a closed pipe must not cost the files
	switch {
	case d.asJSON && alone:
		err = errors.Join(err, printJSON(out, struct {
			*drill.Report
			drill.PageFacts
		}{results.Drills[0], results.PageFacts}))
	case d.asJSON:
		err = errors.Join(err, printJSON(out, results))
	default:
		results.Print(out)
		if d.files.Before != nil {
			fmt.Fprintf(out, "\ncompared with %s (A):\n", d.files.Against)
			drill.Compare(d.files.Before, results).Print(out)
		}
	}
	for _, path := range written {
		if whole, err := filepath.Abs(path); err == nil {
			path = whole
		}
		onStandardError("wrote the report to " + path)
	}
	return err
}
