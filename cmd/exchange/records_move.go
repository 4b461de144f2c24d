package main

import (
	"errors"
	"fmt"
	"slices"

	"exchange/internal/records"

	"github.com/spf13/cobra"
)

func recordsMoveCommand() *cobra.Command {
	var place journalPlace
	var into, session string
	var leave int
	var asJSON, forget bool
	c := &cobra.Command{
		Use: "move --to DIR", Short: "Move closed days to another directory", Args: cobra.NoArgs,
		Long: `Copies the closed days of a replica to another directory, checks the copies, and then removes the days from the replica's disk. The replica
may run. Nothing removes a day that was moved, and exchange trades and exchange orders find it there. A day is closed with the replica's first
snapshot after its end (journal.snapshot_every).

Days that are in the directory already become part of the replica's records again, for example after it has got a new
disk. If the directory has lost all days that were moved there, nothing is moved (exit status 1).`,
		Example: `  exchange records move -c replica-1.toml --to /archive/exchange
  exchange records move -c replica-1.toml --to /archive/exchange --leave 7
  exchange records move -c replica-1.toml --to /archive/exchange --day DAY0000012`,
		RunE: func(c *cobra.Command, _ []string) error {
			if into == "" {
				return errors.New("--to DIR is missing: the directory for the days")
			}
			if leave < 0 {
				return fmt.Errorf("--leave %d: give a number of days, or 0", leave)
			}
			dir, err := journalOf(place.dir, place.config)
			if err != nil {
				return err
			}
			days, err := records.Closed(dir)
			if err != nil {
				return err
			}
			days = days[:max(len(days)-leave, 0)]
			if c.Flags().Changed("day") {
				days = slices.DeleteFunc(days, func(d records.Folder) bool { return d.Session != session })
				if len(days) == 0 {
					return fmt.Errorf("--day %q: %s has no closed day with this feed session; exchange records lists the days, "+
						"and a day is closed with the first snapshot after its end", session, dir)
				}
			}
			archive, err := records.UseArchive(dir, into, forget)
			if errors.Is(err, records.ErrMissingArchive) {
				return failed(fmt.Errorf("no day was moved: %w; %s", err, missingArchiveAdvice))
			} else if err != nil {
				return err
			}
			cfg, err := configIfNamed(place.config)
			if err == nil && cfg != nil && len(days)+archive.Found > 0 {
				err = noteMoveTarget(cfg, into)
			}
			if err != nil {
				return err
			}
			return moveDays(c, dir, days, into, archive, asJSON)
		},
	}
	place.flags(c)
	c.Flags().StringVar(&into, "to", "", "the directory that gets a folder for each day")
	c.Flags().StringVar(&session, "day", "", "only the day with this feed session (default: all closed days)")
	c.Flags().IntVar(&leave, "leave", 0, "keep this many of the newest closed days in place")
	c.Flags().BoolVar(&forget, "forget-missing", false, "give up days that no replica has, and each directory that has lost all its moved days")
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	c.MarkFlagsMutuallyExclusive("day", "leave")
	return c
}

const missingArchiveAdvice = "mount its disk, or add --forget-missing if those days are gone for good"

func moveDays(c *cobra.Command, journalDir string, days []records.Folder, into string, archive records.Archive, asJSON bool) (err error) {
	ctx, stop := untilInterrupted()
	defer stop()
	out, show, moved := c.OutOrStdout(), stepProgress(), []records.Folder{}
	for _, day := range days {
		day.Dir, err = records.Move(ctx, day, into, func(done, total int64) { show("bytes copied and checked of "+day.Session, done, total) })
		if err = unlessStopped(ctx, err); err != nil {
			break
		}
		moved = append(moved, day)
		if !asJSON {
			fmt.Fprintf(out, "day %s (%s) is now in %s\n", day.Session, records.Size(day.Bytes), day.Dir)
		}
	}
	if err == nil {
		err = unlessStopped(ctx, records.MoveStatements(ctx, journalDir, into))
	}
	warnings := []string{}
	if len(moved) > 0 {
		warnings = append(warnings, warnIfClosed(moved[0].Dir)...)
	}
	for _, dir := range archive.Missing {
		warnings = append(warnings, fmt.Sprintf("%s %v; %s", dir, records.ErrMissingArchive, missingArchiveAdvice))
	}
	if asJSON {
		return errors.Join(err, printJSON(out, struct {
			Schema   string           `json:"schema"`
			Moved    []records.Folder `json:"moved"`
			Found    int              `json:"found_days"`
			Warnings []string         `json:"warnings"`
		}{"exchange.records-move/v1", moved, archive.Found, warnings}))
	}
	if archive.Found > 0 {
		fmt.Fprintf(out, "days in %s that are part of the replica's records again: %d\n", into, archive.Found)
	}
	if len(days) == 0 {
		fmt.Fprintln(out, "there is no closed day to move")
	}
	printWarnings(out, warnings)
	return err
}
