package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/internal/records"

	"github.com/spf13/cobra"
)

// recordsPlaces says which records a command reads.
type recordsPlaces struct {
	dirs   []string
	config string
}

func (p *recordsPlaces) flags(c *cobra.Command) {
	c.Flags().StringArrayVar(&p.dirs, "dir", nil, "directory of a demo, a journal, a backup or moved days; several fill each other's gaps")
	c.Flags().StringVarP(&p.config, "config", "c", "", "a replica's configuration file, which names its journal")
}

func (p *recordsPlaces) open() (*records.Reader, error) {
	source, err := (&exportFlags{dirs: p.dirs, config: p.config}).source()
	if err != nil {
		return nil, err
	}
	r, err := records.Open(source.Places, records.Options{})
	return r, damaged(err)
}

func recordsCommand() *cobra.Command {
	var places recordsPlaces
	var asJSON bool
	c := &cobra.Command{
		Use: "records", Short: "List the days whose orders and trades are kept", Args: cobra.NoArgs,
		Long: `Lists the days in the daily records, and any missing parts (exit status 1). Without --dir and -c it
reads the running demo. The replicas may run or have stopped; nothing is changed. The settings in [records] say how
long days are kept. exchange trades and exchange orders read them.`,
		Example: `  exchange records -c replica-1.toml
  exchange records --dir /archive/exchange --dir /backup/2027-01-31
  exchange records move -c replica-1.toml --to /archive/exchange`,
		RunE: func(c *cobra.Command, _ []string) error {
			r, err := places.open()
			if err != nil {
				return err
			}
			days, gaps := append([]records.Day{}, r.Days()...), r.Gaps()
			if asJSON {
				err = printJSON(c.OutOrStdout(), struct {
					Schema  string        `json:"schema"`
					Days    []records.Day `json:"days"`
					Missing []records.Gap `json:"missing"`
				}{"exchange.records/v1", days, gaps})
			} else {
				err = printDays(c.OutOrStdout(), days)
			}
			if err != nil || len(gaps) == 0 {
				return err
			}
			return notWhole(gaps)
		},
	}
	places.flags(c)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	c.AddCommand(recordsMoveCommand(), recordsVerifyCommand())
	return c
}

func notWhole[T any](faults []T) error {
	var b strings.Builder
	for _, fault := range faults {
		fmt.Fprintf(&b, "\n  %v", fault)
	}
	return failed(errors.New("the daily records are incomplete:" + b.String()))
}

func printDays(out io.Writer, days []records.Day) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "FEED SESSION\tBEGAN (UTC)\tENDED\tENTRIES\tSIZE\tCOMPLETE\tFOLDER")
	when := func(t time.Time) string {
		if t.IsZero() {
			return "-"
		}
		return t.UTC().Format(time.DateTime)
	}
	for _, d := range days {
		whole := "yes"
		if len(d.Missing) > 0 {
			whole = "no"
		} else if d.Ended.IsZero() {
			whole = "so far"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%d to %d\t%s\t%s\t%s\n",
			cmp.Or(d.Session, "-"), when(d.Began), when(d.Ended), d.First, d.Last, records.Size(d.Bytes), whole, d.Folders[0])
	}
	return w.Flush()
}

func recordsVerifyCommand() *cobra.Command {
	var places recordsPlaces
	var asJSON bool
	c := &cobra.Command{
		Use: "verify", Short: "Read the days' folders, and compare their checksums", Args: cobra.NoArgs,
		Long: `Reads every byte of the days' folders. It names damaged files and missing entries (exit status 1). The newest entries of a replica are
only in its journal, which exchange journal verify checks.`,
		Example: "  exchange records verify --dir /archive/exchange",
		RunE: func(c *cobra.Command, _ []string) error {
			r, err := places.open()
			if err != nil {
				return err
			}
			ctx, stop := untilInterrupted()
			defer stop()
			show := stepProgress()
			found, err := r.Verify(ctx, func(done, total int64) { show("bytes checked", done, total) })
			if err = unlessStopped(ctx, err); err != nil {
				return err
			}
			faults := []string{}
			for _, fault := range found {
				faults = append(faults, fault.Error())
			}
			for _, gap := range r.Gaps() {
				faults = append(faults, gap.String())
			}
			if asJSON {
				err = printJSON(c.OutOrStdout(), struct {
					Schema string   `json:"schema"`
					Days   int      `json:"days"`
					Faults []string `json:"faults"`
				}{"exchange.records-verify/v1", len(r.Days()), faults})
			} else if len(faults) == 0 {
				fmt.Fprintf(c.OutOrStdout(), "the daily records are complete; days: %d\n", len(r.Days()))
			}
			if err != nil || len(faults) == 0 {
				return err
			}
			return notWhole(faults)
		},
	}
	places.flags(c)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}
