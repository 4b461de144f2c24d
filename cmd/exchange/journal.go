package main

import (
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"exchange/consensus/journal"
	"exchange/internal/cli/shell"
	"exchange/internal/inspect"

	"github.com/spf13/cobra"
)

func journalCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "journal", Short: "Inspect a replica's journal (write-ahead log) on disk",
		Long: `Reads the journal of a replica: the committed entries and the snapshots in one directory. The replica
may run or have stopped; nothing is changed. A folder that the replica has set aside is a journal too: name it with
--dir. To see the books and events that result from a journal, use exchange replay --journal DIR.`,
		Example: "  exchange journal ls --dir exchange-data/replica-1.journal\n  exchange journal verify -c replica-1.toml",
	}
	c.AddCommand(journalListCommand(), journalVerifyCommand(), journalDumpCommand(), journalExportCommand())
	return c
}

// journalPlace says which journal a command reads.
type journalPlace struct{ dir, config string }

func (p *journalPlace) flags(c *cobra.Command) {
	c.Flags().StringVar(&p.dir, "dir", "", "directory of the journal")
	c.Flags().StringVarP(&p.config, "config", "c", "", "the replica's configuration file, which names the journal")
	c.MarkFlagsMutuallyExclusive("dir", "config")
	c.MarkFlagsOneRequired("dir", "config")
}

func (p *journalPlace) inspect() (*journal.View, string, error) {
	dir, err := journalOf(p.dir, p.config)
	if err != nil {
		return nil, dir, err
	}
	v, err := journal.Inspect(dir, journal.Options{})
	return v, dir, damaged(err)
}

// damaged marks the error as "did not hold" if the journal is damaged. One that cannot be read, or
// a disk that takes no copy, means that the command could not be run.
func damaged(err error) error {
	if errors.As(err, new(*journal.Damage)) {
		return failed(err)
	}
	return err
}

// journalSummary is the JSON object of ls.
type journalSummary struct {
	Schema    string            `json:"schema"`
	Journal   string            `json:"journal"`
	First     uint64            `json:"first_entry"` // above last_entry: it has none
	Last      uint64            `json:"last_entry"`
	Unbroken  bool              `json:"unbroken"` // it has everything that the replica appended
	Ended     string            `json:"ended"`    // closed, killed (or running), lost
	Segments  []journalSegment  `json:"segments"`
	Snapshots []journalSnapshot `json:"snapshots"`
	SetAside  []journal.Aside   `json:"set_aside"`
}

type journalSegment struct {
	File  string `json:"file"`
	First uint64 `json:"first_entry"`
	Last  uint64 `json:"last_entry"`
	Bytes int64  `json:"bytes"`
}

type journalSnapshot struct {
	Entry uint64 `json:"entry"`
	Epoch uint64 `json:"epoch"`
	Rules uint32 `json:"rules"`
	Bytes int64  `json:"bytes"`
}

func journalListCommand() *cobra.Command {
	var place journalPlace
	var asJSON bool
	c := &cobra.Command{
		Use: "ls", Short: "List the segments and snapshots of a journal, and what it has set aside", Args: cobra.NoArgs,
		Example: "  exchange journal ls --dir exchange-data/replica-1.journal",
		RunE: func(c *cobra.Command, _ []string) error {
			v, dir, err := place.inspect()
			if err != nil {
				return err
			}
			s := journalSummary{
				Schema: "exchange.journal-ls/v1", Journal: dir, First: v.First().Index + 1, Last: v.Last().Index,
				Unbroken: v.Unbroken(), Ended: v.Ended().String(), Segments: []journalSegment{}, Snapshots: []journalSnapshot{},
			}
			segments, err := v.Segments()
			if err != nil {
				return err
			}
			for _, g := range segments {
				s.Segments = append(s.Segments, journalSegment(g))
			}
			for _, n := range v.Snapshots() {
				s.Snapshots = append(s.Snapshots, journalSnapshot{n.At.Index, n.Epoch, n.Version, n.Bytes})
			}
			aside, err := journal.ListAside(dir)
			if err != nil {
				return err
			}
			s.SetAside = append([]journal.Aside{}, aside...)
			if asJSON {
				err = printJSON(c.OutOrStdout(), s)
			} else {
				err = s.print(c.OutOrStdout())
				printAside(c.OutOrStdout(), "SET ASIDE", aside)
			}
			if d := v.Damage(); err == nil && d != nil {
				return failed(d)
			}
			return err
		},
	}
	place.flags(c)
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	return c
}

// journalEnds says what the end of a journal means.
var journalEnds = map[string]string{
	journal.EndClosed.String(): "closed: it has everything that the replica had applied",
	journal.EndKilled.String(): "in use, or its replica was killed: it has everything that the replica had applied",
	journal.EndLost.String():   "not closed, and the host was restarted: entries that were not synced are missing",
}

func (s *journalSummary) print(out io.Writer) error {
	fmt.Fprintf(out, "%s: %s\n%s\n\n", s.Journal, inspect.EntryRange(s.First, s.Last), journalEnds[s.Ended])
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "SEGMENT\tENTRIES\tBYTES")
	for _, g := range s.Segments {
		fmt.Fprintf(w, "%s\t%s\t%d\n", g.File, inspect.EntryRange(g.First, g.Last), g.Bytes)
	}
	if err := w.Flush(); err != nil || len(s.Snapshots) == 0 {
		return err
	}
	fmt.Fprintln(w.Init(out, 0, 0, 2, ' ', 0), "\nSNAPSHOT\tEPOCH\tCLUSTER VERSION\tBYTES")
	for _, n := range s.Snapshots {
		fmt.Fprintf(w, "after entry %d\t%d\t%d\t%d\n", n.Entry, n.Epoch, n.Rules, n.Bytes)
	}
	return w.Flush()
}

// printAside lists folders that a replica has set aside.
func printAside(out io.Writer, title string, all []journal.Aside) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintf(out, "\n%s\n", title)
	for _, a := range all {
		fmt.Fprintf(out, "  %s\n    %s\n    %s\n", a.Folder, asideContent(a), a.Why)
	}
	if a := all[len(all)-1]; a.Last >= a.First {
		fmt.Fprintf(out, "  to read it: exchange journal dump --dir %s --from %d\n", shell.Word(a.Folder), a.First)
	}
}

// asideContent says in a line what a folder holds.
func asideContent(a journal.Aside) string {
	if a.Time.IsZero() {
		return "its content is not known"
	}
	return fmt.Sprintf("%s: %s with %d orders, %d snapshots, %d bytes",
		a.Time.Format(time.RFC3339), inspect.EntryRange(a.First, a.Last), a.Orders, a.Snapshots, a.Bytes)
}
