package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	host "exchange/consensus/replica"
	"exchange/internal/backup"
	"exchange/internal/cli/datadir"
	"exchange/internal/cli/journald"
	"exchange/internal/config"
	"exchange/internal/disk"
	"exchange/internal/machine"
	"exchange/internal/owner"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// copied is the JSON object of backup and restore.
type copied struct {
	Schema   string   `json:"schema"`
	From     string   `json:"from"`
	To       string   `json:"to"`
	Snapshot uint64   `json:"snapshot_index"` // entry of the snapshot that it begins with; 0: none
	Index    uint64   `json:"index"`          // last entry
	Bytes    int64    `json:"snapshot_bytes"`
	Warnings []string `json:"warnings"`
	Days     int      `json:"record_days"` // in the folder records
	// Time is that of the last entry. ClusterIndex is the last entry of the running cluster when
	// the backup began; it is absent if no replica has answered.
	Time         time.Time `json:"time,omitzero"`
	ClusterIndex uint64    `json:"cluster_index,omitempty"`
}

const allowGapsHelp = "continue even if older reports, feed messages or daily records are missing or damaged"

func backupCommand() *cobra.Command {
	var dir, config, to, days string
	var asJSON bool
	var keep int
	var o backup.Options
	c := &cobra.Command{
		Use: "backup -o DIR", Short: "Back up the data of a running or stopped replica", Args: cobra.NoArgs,
		Long: `Writes a self-contained journal: the newest snapshot, all later entries that are on disk now, the
archive, the older client order ids, the daily records, and a manifest with their checksums. If anything that a
replica needs to start is missing or damaged, the command reports it and writes nothing (exit status 1). exchange
journal verify checks a backup, exchange replay --journal shows what is in it, and exchange restore puts it back.

The command prints the time of the last entry. With -c, it warns if the replica is behind a running cluster.

With --keep, the backup gets a folder in DIR that is named by the time, and the oldest such backups there are removed,
unless they have another cluster id. A backup that may be behind the cluster then removes none, and the exit status is 1.
Give each replica a directory of its own.`,
		Example: "  exchange backup -c replica-2.toml -o /backup/2027-01-31\n  exchange backup -c replica-2.toml -o /backup/noon --records 2",
		RunE: func(c *cobra.Command, _ []string) error {
			from, err := journalOf(dir, config)
			if err != nil {
				return err
			}
			if to == "" {
				return errors.New("-o DIR is missing: the directory to write")
			}
			if c.Flags().Changed("keep") && keep < 1 {
				return fmt.Errorf("--keep %d: give the number of backups to keep, at least 1", keep)
			}
			o.RecordDays, err = recordDays(days)
			if err != nil {
				return err
			}
			o.Config, err = configIfNamed(config)
			if err != nil {
				return err
			}
			if o.Config != nil {
				o.Present = presentForBackup(*o.Config)
				o.Repair = remote.RepairArchive
			}
			if keep > 0 {
				markFirstAttempt(o.Config)
				to = backup.NextIn(to)
			}
			return copyAndSay(journald.Output(c.OutOrStdout()), backupWriter(keep, c.ErrOrStderr()), from, to, o, asJSON)
		},
	}
	c.Flags().StringVar(&dir, "journal", "", "directory of the replica's journal")
	c.Flags().StringVarP(&config, "config", "c", "", "the replica's configuration file, which names the journal")
	c.Flags().StringVarP(&to, "output", "o", "", "a new directory; with --keep, the directory of all backups")
	c.Flags().IntVar(&keep, "keep", 0, "add the backup to those in the directory, and keep this many")
	c.Flags().StringVar(&days, "records", "all", "the days of orders and trades to include: all, none, or the number of the newest ones")
	c.Flags().BoolVar(&o.AllowGaps, "allow-gaps", false, allowGapsHelp)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	c.MarkFlagsMutuallyExclusive("journal", "config")
	return c
}

// backupWriter returns the copier for a value of --keep. It marks the time of a current backup for
// the replica's metrics.
func backupWriter(keep int, stderr io.Writer) copier {
	return func(ctx context.Context, from, to string, o backup.Options) (c *backup.Copied, err error) {
		if keep > 0 {
			c, err = backup.Add(ctx, from, to, keep, o)
		} else {
			c, err = backup.Write(ctx, from, to, o)
		}
		if err != nil || o.Config == nil || !o.Present.IsIn(c) {
			return c, err
		}
		if err := markBackup(o.Config); err != nil {
			fmt.Fprintln(stderr, "warning: the replica's metrics will not show this backup:", err)
		}
		return c, nil
	}
}

// markFirstAttempt gives a replica without a backup the mark with the time 0. So the alert also
// reports a nightly backup that has never succeeded. cfg is nil without -c.
func markFirstAttempt(cfg *config.Config) {
	if cfg == nil {
		return
	}
	// If the mark cannot be written, backupWriter warns.
	if _, err := os.Stat(cfg.BackupMark()); errors.Is(err, os.ErrNotExist) && markBackup(cfg) == nil {
		_ = os.Chtimes(cfg.BackupMark(), time.Time{}, time.Unix(0, 0))
	}
}

func markBackup(cfg *config.Config) error {
	if err := disk.Replace(cfg.BackupMark(), nil); err != nil {
		return err
	}
	return owner.Of(cfg.Dir, cfg.ID).Give(cfg.BackupMark())
}

// recordDays reads --records.
func recordDays(text string) (int, error) {
	switch n, err := strconv.Atoi(text); {
	case text == "all":
		return 0, nil
	case text == "none":
		return backup.NoRecords, nil
	case err == nil && n > 0:
		return n, nil
	}
	return 0, fmt.Errorf("--records %q: write all, none, or a number of days", text)
}

func restoreCommand() *cobra.Command {
	var config string
	var asJSON bool
	var o backup.Options
	c := &cobra.Command{
		Use: "restore DIR -c FILE", Short: "Restore a replica's journal from a backup", Args: cobra.ExactArgs(1),
		Long: `Writes the journal of a stopped replica that has no journal. To restore a whole cluster, stop all
replicas, restore the same backup on each, and start them. What was committed after the backup is lost. An incomplete
or damaged backup is refused (exit status 1).`,
		Example: "  exchange restore /backup/2027-01-31 -c replica-1.toml",
		RunE: func(c *cobra.Command, args []string) error {
			to, err := journalOf("", config)
			if err == nil {
				o.Config, err = configIfNamed(config)
			}
			if err == nil {
				err = replicaStopped(o.Config) // it would go on to write there
			}
			if err == nil {
				if err = o.Config.NoteDirectory(config); errors.Is(err, datadir.ErrNotNoted) {
					fmt.Fprintln(c.ErrOrStderr(), "warning:", err)
					err = nil
				}
			}
			if err != nil {
				return err
			}
			err = copyAndSay(c.OutOrStdout(), restoreJournal, args[0], to, o, asJSON)
			if err == nil && !asJSON {
				fmt.Fprint(c.OutOrStdout(), afterRestore)
				fmt.Fprintln(c.OutOrStdout(), beginsHalted)
			}
			return err
		},
	}
	c.Flags().StringVarP(&config, "config", "c", "", "the replica's configuration file, which names the journal")
	c.Flags().StringVar(&o.FromCluster, "from-cluster", "", "name or id of the backup's cluster, if this replica "+
		"belongs to a different cluster")
	c.Flags().BoolVar(&o.AllowGaps, "allow-gaps", false, allowGapsHelp)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

const afterRestore = `All later entries are given up. When the cluster runs:
  - list them: exchange recover -c FILE --lost DIR --old-journal OLD_JOURNAL
  - if you have moved or copied days other than by records move -c on this host, list them with
    exchange records --dir, and take out each day that ends after that entry
`

// restoreJournal is backup.Restore, and gives up what moved days have beyond the backup.
func restoreJournal(ctx context.Context, from, to string, o backup.Options) (*backup.Copied, error) {
	c, err := backup.Restore(ctx, from, to, o)
	if err == nil {
		c.Warnings = append(c.Warnings, warnIfClosed(to)...)
		c.Warnings = append(c.Warnings, forgetForeignArchives(o.Config)...)
	}
	if err == nil && o.FromCluster == "" { // the entries of another cluster cannot be compared
		c.Warnings = append(c.Warnings, giveUpMovedDays(o.Config, c.Index)...)
	}
	return c, err
}

// journalOf is the directory that was named, or that of a configuration.
func journalOf(dir, configFile string) (string, error) {
	if dir != "" {
		return dir, nil
	}
	if configFile == "" {
		return "", errors.New("name the journal: -c FILE, a replica's configuration")
	}
	cfg, err := config.Load(configFile)
	if err != nil {
		return "", err
	}
	dir = cfg.JournalDir()
	if dir == "" {
		return "", fmt.Errorf("config %s: with durability %s the replica has no journal", configFile, cfg.Durability)
	}
	return dir, nil
}

// configIfNamed loads a configuration; nil: the flag was not given.
func configIfNamed(file string) (*config.Config, error) {
	if file == "" {
		return nil, nil
	}
	cfg, err := config.Load(file)
	if err == nil {
		cfg.FitAddresses(machine.AddressLimit()) // as serve does
	}
	return cfg, err
}

func replicaStopped(cfg *config.Config) error {
	on, err := cfg.Host()
	if err != nil {
		return err
	}
	return host.Stopped(&on)
}

// copier is backup.Write or backup.Restore.
type copier func(ctx context.Context, from, to string, o backup.Options) (*backup.Copied, error)

func copyAndSay(out io.Writer, do copier, from, to string, o backup.Options, asJSON bool) error {
	ctx, stop := untilInterrupted()
	defer stop()
	o.Progress = stepProgress()
	r, err := do(ctx, from, to, o)
	if err = unlessStopped(ctx, err); errors.As(err, new(*backup.NotWhole)) || errors.Is(err, backup.ErrNotCurrent) {
		return failed(err)
	} else if err != nil {
		return damaged(err)
	}
	if asJSON {
		return printJSON(out, copied{"exchange.backup/v1", from, to, r.Snapshot, r.Index, r.SnapshotBytes, append([]string{}, r.Warnings...), r.RecordDays,
			r.Time, o.Present.Applied})
	}
	fmt.Fprintf(out, "%s has the state up to entry %d\n", to, r.Index)
	printBackupTime(out, r.Time)
	printWarnings(out, r.Warnings)
	return nil
}

func printWarnings(out io.Writer, warnings []string) {
	for _, w := range warnings {
		fmt.Fprintf(out, "  warning: %s\n", w)
	}
}

// stepProgress shows the progress of each step that takes longer than a second.
func stepProgress() func(step string, done, total int64) {
	var present string
	var began time.Time
	var show func(int)
	var shown int64
	return func(step string, done, total int64) {
		if step != present {
			present, began, show, shown = step, time.Now(), nil, -1
		}
		if show == nil && time.Since(began) > time.Second {
			show = progress(step, int(total))
		}
		done = min(done, total)
		if show != nil && done != shown { // files grow while they are read
			shown = done
			show(int(done))
		}
	}
}

// beginsHalted follows a restore and a forced recovery.
const beginsHalted = "the market begins halted, and pays nothing out: reconcile it, and then run exchange admin resume"
