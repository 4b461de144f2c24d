package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"exchange/cmd/exchange/server"
	"exchange/cmd/exchange/server/archive"
	"exchange/cmd/exchange/server/oldids"
	"exchange/consensus/journal"
	host "exchange/consensus/replica"

	"github.com/spf13/cobra"
)

// copied is the JSON object of backup and restore.
type copied struct {
	Schema   string `json:"schema"`
	From     string `json:"from"`
	To       string `json:"to"`
	Snapshot uint64 `json:"snapshot_index"` // entry of the snapshot that it begins with; 0: none
	Index    uint64 `json:"index"`          // last entry
	Bytes    int64  `json:"snapshot_bytes"`
}

func backupCommand() *cobra.Command {
	var dir, config, to string
	var asJSON bool
	c := &cobra.Command{
		Use: "backup -o DIR", Short: "Copy what a replica has on disk, while it runs or when it has stopped", Args: cobra.NoArgs,
		Long: `Writes a journal of its own: the newest snapshot, all entries behind it that are on disk at this moment, and the archive. exchange replay --journal
shows what is in it, and exchange restore puts it back.`,
		Example: "  exchange backup -c replica-2.toml -o /backup/2027-01-31",
		RunE: func(c *cobra.Command, _ []string) error {
			from, err := journalOf(dir, config)
			if err != nil {
				return err
			}
			if to == "" {
				return errors.New("-o DIR is missing: the directory to write")
			}
			return copyAndSay(c.OutOrStdout(), from, to, asJSON)
		},
	}
	c.Flags().StringVar(&dir, "journal", "", "directory of the replica's journal")
	c.Flags().StringVarP(&config, "config", "c", "", "the replica's configuration file, which names the journal")
	c.Flags().StringVarP(&to, "output", "o", "", "a new directory")
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	c.MarkFlagsMutuallyExclusive("journal", "config")
	return c
}

func restoreCommand() *cobra.Command {
	var config string
	var asJSON bool
	c := &cobra.Command{
		Use: "restore DIR -c FILE", Short: "Put a backup in the place of a replica's journal", Args: cobra.ExactArgs(1),
		Long: `Writes the journal of a replica that is not running and has none. To bring a whole cluster back, stop all replicas, restore the same
backup on each, and start them. What was decided after the backup is lost.`,
		Example: "  exchange restore /backup/2027-01-31 -c replica-1.toml",
		RunE: func(c *cobra.Command, args []string) error {
			to, err := journalOf("", config)
			if err == nil {
				err = replicaStopped(config) // it would go on to write there
			}
			if err != nil {
				return err
			}
			return copyAndSay(c.OutOrStdout(), args[0], to, asJSON)
		},
	}
	c.Flags().StringVarP(&config, "config", "c", "", "the replica's configuration file, which names the journal")
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

// journalOf is the directory that was named, or that of a configuration.
func journalOf(dir, config string) (string, error) {
	if dir != "" {
		return dir, nil
	}
	if config == "" {
		return "", errors.New("name the journal: -c FILE, a replica's configuration")
	}
	cfg, err := server.LoadConfig(config)
	if err != nil {
		return "", err
	}
	if dir = cfg.JournalDir(); dir == "" {
		return "", fmt.Errorf("config %s: with durability %s the replica has no journal", config, cfg.Durability)
	}
	return dir, nil
}

func replicaStopped(config string) error {
	cfg, err := server.LoadConfig(config)
	if err != nil {
		return err
	}
	on, err := cfg.Host()
	if err != nil {
		return err
	}
	return host.Stopped(&on)
}

func copyAndSay(out io.Writer, from, to string, asJSON bool) error {
	if used, err := journal.Used(to); err != nil {
		return err
	} else if used {
		return fmt.Errorf("%s is not empty; name a new directory, or move what is in it away", to)
	}
	ctx, stop := untilInterrupted()
	defer stop()
	var r *copied
	err := journal.ErrPruned
	for tries := 0; tries < copyTries && (errors.Is(err, journal.ErrPruned) || errors.Is(err, fs.ErrNotExist)); tries++ {
		err = journal.Fill(to, journal.Options{}, func(j *journal.Journal) (err error) {
			if r, err = copyJournal(ctx, from, to, j); err == nil { // then the archive has what the snapshot lacks
				err = archive.Copy(ctx, filepath.Join(from, server.ArchiveDir), filepath.Join(to, server.ArchiveDir))
			}
			if err == nil {
				err = oldids.Copy(ctx, filepath.Join(from, server.IDsDir), filepath.Join(to, server.IDsDir))
			}
			if err != nil {
				err = errors.Join(err, server.RemoveBesideJournal(to))
			}
			return err
		})
	}
	if err = unlessStopped(ctx, err); err != nil {
		return damaged(fmt.Errorf("copy the journal in %s to %s, where nothing is left of it: %w", from, to, err))
	}
	if asJSON {
		return printJSON(out, r)
	}
	fmt.Fprintf(out, "%s has the state up to entry %d\n", to, r.Index)
	return nil
}

// copyTries: a replica that runs may remove what is about to be copied, since it has newer files.
const copyTries = 3

// copyJournal copies the newest snapshot of a journal and the entries behind it.
func copyJournal(ctx context.Context, from, to string, j *journal.Journal) (r *copied, err error) {
	v, err := journal.Inspect(from, journal.Options{})
	if err != nil {
		return nil, err
	}
	if d := v.Damage(); d != nil {
		return nil, d
	}
	r = &copied{Schema: "exchange.backup/v1", From: from, To: to}
	at := v.First()
	if all := v.Snapshots(); len(all) > 0 {
		s := all[0]
		state, err := s.Open()
		if err != nil {
			return nil, err
		}
		defer state.Close()
		if err := j.SaveSnapshot(s.At, s.Epoch, s.Version, stream{interrupted{ctx, state}}); err != nil {
			return nil, err
		}
		at, r.Snapshot, r.Bytes = s.At, s.At.Index, s.Bytes
	} else if at.Index != 0 {
		return nil, fmt.Errorf("it begins behind entry %d and has no snapshot: the replica has not finished taking its state from another one", at.Index)
	}
	if at.Index != 0 {
		if err := j.Begin(at); err != nil {
			return nil, err
		}
	}
	records, err := v.Read(at.Index)
	if err != nil {
		return nil, err
	}
	defer records.Close()
	r.Index = at.Index
	for {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		entry, err := records.Next()
		if errors.Is(err, io.EOF) {
			return r, nil
		}
		if err != nil {
			return nil, err
		}
		for !j.Append(entry) {
			if err := j.Err(); err != nil {
				return nil, err
			}
			time.Sleep(time.Millisecond) // the disk is behind
		}
		r.Index = entry.After.Index
	}
}

// interrupted is a reader until the user stops the command.
type interrupted struct {
	ctx  context.Context
	from io.Reader
}

func (r interrupted) Read(b []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, r.ctx.Err()
	}
	return r.from.Read(b)
}

// stream is a reader to be written out.
type stream struct{ from io.Reader }

func (s stream) WriteTo(w io.Writer) (int64, error) { return io.Copy(w, s.from) }
