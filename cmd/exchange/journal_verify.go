package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"exchange/internal/backup"
	"exchange/internal/config"
	"exchange/internal/inspect"
	"exchange/internal/records"

	"github.com/spf13/cobra"
)

// journalFindings is the JSON object of verify.
type journalFindings struct {
	Schema    string          `json:"schema"`
	Journal   string          `json:"journal"`
	First     uint64          `json:"first_entry"`
	Last      uint64          `json:"last_entry"`
	Snapshots int             `json:"snapshots"`
	Damage    []journalDamage `json:"damage"`
	Kind      backup.Kind     `json:"kind"`
	Warnings  []string        `json:"warnings"`
	Time      time.Time       `json:"time,omitzero"` // of a backup's last entry
}

type journalDamage struct {
	First  uint64 `json:"first_entry,omitempty"` // with last_entry: entries that cannot be read
	Last   uint64 `json:"last_entry,omitempty"`
	File   string `json:"file"`
	Offset int64  `json:"offset"`
	Found  string `json:"found"`
}

func journalVerifyCommand() *cobra.Command {
	var place journalPlace
	var asJSON bool
	c := &cobra.Command{
		Use: "verify", Short: "Check every byte of a journal or a backup", Args: cobra.NoArgs,
		Long: `Reads all segments and snapshots, the archive and the older client order ids, and verifies their
checksums. It loads the state to see whether a file that it needs is missing. A backup is compared with its manifest.
Each damaged place is printed with the entries that are affected. A replica repairs its journal and its daily
records from the other replicas. Exit status 1 if anything is damaged or missing.`,
		Example: "  exchange journal verify -c replica-1.toml\n  exchange journal verify --dir /backup/2027-01-31",
		RunE: func(c *cobra.Command, _ []string) error {
			dir, err := journalOf(place.dir, place.config)
			if err != nil {
				return err
			}
			cfg, err := configIfNamed(place.config)
			if err != nil {
				return err
			}
			r, err := backup.Verify(context.Background(), dir, backup.Options{Config: cfg, Progress: stepProgress()})
			if err != nil {
				return damaged(err)
			}
			if asJSON {
				err = printJSON(c.OutOrStdout(), findingsOf(dir, r))
			} else {
				printFindings(c.OutOrStdout(), dir, r)
			}
			if err == nil && len(r.Faults) > 0 {
				return failed(notSound(dir, r))
			}
			return err
		},
	}
	place.flags(c)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

// notSound says what to do about the faults of a report.
func notSound(dir string, r *backup.Report) error {
	if r.Kind != backup.Replica {
		return fmt.Errorf("the backup in %s is damaged in %d places; copy it again from its source, or use another backup", dir, len(r.Faults))
	}
	advice := "start its replica while the others run: it takes the entries from them"
	isIn := func(folder string) bool {
		return slices.ContainsFunc(r.Faults, func(f backup.Fault) bool { return strings.HasPrefix(f.File, filepath.Join(dir, folder)) })
	}
	if isIn(config.ArchiveDir) || isIn(config.IDsDir) {
		advice += ". Before that, move damaged files of the archive and the ids away: it fetches those too"
	}
	if isIn(records.Dir) {
		advice += ". It replaces damaged daily records in the background, and exchange status shows a gap until then. " +
			"If no other replica has the day, replace its folder from a backup"
	}
	return fmt.Errorf("the journal in %s is damaged in %d places; %s", dir, len(r.Faults), advice)
}

func findingsOf(dir string, r *backup.Report) *journalFindings {
	f := &journalFindings{Schema: "exchange.journal-verify/v1", Journal: dir, First: r.First, Last: r.Last, Snapshots: r.Snapshots,
		Damage: []journalDamage{}, Kind: r.Kind, Warnings: append([]string{}, r.Warnings...), Time: r.Time}
	for _, d := range r.Faults {
		f.Damage = append(f.Damage, journalDamage{d.First, d.Last, d.File, d.Offset, d.Found})
	}
	return f
}

func printFindings(out io.Writer, dir string, r *backup.Report) {
	fmt.Fprintf(out, "%s: %s, %d snapshots\n", dir, inspect.EntryRange(r.First, r.Last), r.Snapshots)
	for _, d := range r.Faults {
		switch {
		case !d.InSegment:
			fmt.Fprintf(out, "  %s\n", d)
		case d.First == 0:
			fmt.Fprintf(out, "  %s, byte %d: no entry is lost (%s)\n", d.File, d.Offset, d.Found)
		default:
			fmt.Fprintf(out, "  %s, byte %d: damaged: %s (%s)\n", d.File, d.Offset, inspect.EntryRange(d.First, d.Last), d.Found)
		}
	}
	if len(r.Faults) == 0 && r.Kind == backup.Backup {
		fmt.Fprintln(out, "  no damage: all files match the manifest")
	} else if len(r.Faults) == 0 {
		fmt.Fprintln(out, "  no damage")
	}
	printBackupTime(out, r.Time)
	printWarnings(out, r.Warnings)
}
