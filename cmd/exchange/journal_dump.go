package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"exchange/internal/cli/outfile"
	"exchange/internal/export"
	"exchange/internal/inspect"
	"exchange/internal/records"

	"github.com/spf13/cobra"
)

// incomplete is the error of an answer that lacks parts; nil: it lacks none.
func incomplete(missing []records.Gap) error {
	if len(missing) == 0 {
		return nil
	}
	return failed(&export.MissingError{Parts: export.Sentences(missing)})
}

func spanFlags(c *cobra.Command, s *inspect.Span, first string) {
	c.Flags().Uint64Var(&s.From, "from", 0, "first entry (default: "+first+")")
	c.Flags().Uint64Var(&s.To, "to", 0, "last entry (default: the last one)")
}

func journalDumpCommand() *cobra.Command {
	var place journalPlace
	span := inspect.Span{JournalOnly: true}
	var asJSON bool
	c := &cobra.Command{
		Use: "dump", Short: "Print the commands in a journal", Args: cobra.NoArgs,
		Long: `Prints a line for each command: its entry, the epoch (see exchange recover) and the cluster version in
which it was committed, and its content. Quantities are in lots and prices in ticks of the instrument. For the results
of the commands, use exchange replay --journal DIR --events.`,
		Example: "  exchange journal dump --dir exchange-data/replica-1.journal --from 1000 --to 1010",
		RunE: func(c *cobra.Command, _ []string) error {
			dir, err := journalOf(place.dir, place.config)
			if err != nil {
				return err
			}
			out := bufio.NewWriter(c.OutOrStdout())
			lines := json.NewEncoder(out)
			missing, err := span.Each(dir, func(row *inspect.Row) error {
				if asJSON {
					return lines.Encode(row)
				}
				_, err := fmt.Fprintln(out, row)
				return err
			})
			return cmp.Or(errors.Join(damaged(err), out.Flush()), incomplete(missing))
		},
	}
	place.flags(c)
	spanFlags(c, &span, "the first one in the journal; an earlier one is read from the daily records")
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object a line")
	return c
}

func journalExportCommand() *cobra.Command {
	var place journalPlace
	var span inspect.Span
	var to string
	var asJSON, force bool
	c := &cobra.Command{
		Use: "export -o FILE", Short: "Write the commands in a journal to a CSV file", Args: cobra.NoArgs,
		Long: `Writes a row for each command, for a spreadsheet or a database. The first row has the names of the
columns. Quantities are in lots and prices in ticks of the instrument. If entries are missing, they are named and the
exit status is 1. For symbols, decimal prices and the results of the commands, use exchange trades and exchange
orders.`,
		Example: "  exchange journal export --dir exchange-data/replica-1.journal -o day.csv",
		RunE: func(c *cobra.Command, _ []string) error {
			if to == "" {
				return errors.New("-o FILE is missing: the file to write")
			}
			if err := outfile.Check("-o", to, force); err != nil {
				return err
			}
			dir, err := journalOf(place.dir, place.config)
			if err != nil {
				return err
			}
			var n int
			var missing []records.Gap
			if err := outfile.Write("-o", to, force, func(w io.Writer) (err error) {
				n, missing, err = span.WriteCSV(w, dir)
				return damaged(err)
			}); err != nil {
				return err
			}
			if asJSON {
				return cmp.Or(printJSON(c.OutOrStdout(), struct {
					Schema  string `json:"schema"`
					Journal string `json:"journal"`
					File    string `json:"file"`
					Rows    int    `json:"rows"`
				}{"exchange.journal-export/v1", dir, to, n}), incomplete(missing))
			}
			fmt.Fprintf(c.OutOrStdout(), "%s: %d commands\n", to, n)
			return incomplete(missing)
		},
	}
	place.flags(c)
	spanFlags(c, &span, "the first one of the oldest day in the daily records")
	c.Flags().StringVarP(&to, "output", "o", "", "the file")
	outfile.ForceFlag(c.Flags(), &force)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object about the file")
	return c
}
