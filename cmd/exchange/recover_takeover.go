package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/export"
	"exchange/internal/membership"

	"github.com/spf13/cobra"
)

// takeOverPatience is how long the replicas try a takeover.
const takeOverPatience = 2 * time.Minute

// takeOverFlags are the flags of recover for the loss of a site.
type takeOverFlags struct {
	voters, lost string
	yes          bool
}

func (f *takeOverFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.voters, "take-over", "", "the members that become the voters, like 4,5,6; without --yes nothing is changed")
	c.Flags().BoolVar(&f.yes, "yes", false, "with --take-over: do it; what only the lost members have is given up")
	c.Flags().StringVar(&f.lost, "lost", "", "on a host of the old site: write what a takeover has given up into this directory, as CSV")
}

// run carries the flags out; done is false if none is given.
func (f *takeOverFlags) run(c *cobra.Command, configFile string, asJSON bool) (done bool, err error) {
	takesOver, lists := c.Flags().Changed("take-over"), c.Flags().Changed("lost")
	switch {
	case f.yes && !takesOver:
		return true, errors.New("--yes belongs to --take-over; add it, or leave --yes out")
	case !takesOver && !lists:
		return false, nil
	}
	cfg, err := config.Load(configFile)
	if err != nil {
		return true, err
	}
	ctx, stop := untilInterrupted()
	defer stop()
	if lists {
		return true, listLost(ctx, c.OutOrStdout(), cfg, f.lost, asJSON)
	}
	voters, err := membership.ParseVoters(f.voters)
	if err != nil {
		return true, fmt.Errorf("--take-over: %w", err)
	}
	return true, takeOver(ctx, c.OutOrStdout(), cfg, voters, f.yes, asJSON)
}

// takeOverAnswer is the JSON object of recover --take-over.
type takeOverAnswer struct {
	Schema  string             `json:"schema"`
	Members []replica.Standing `json:"members"` // before the takeover
	// From is the member with the longest journal, and Entry the last one of that.
	From  int    `json:"from"`
	Entry uint64 `json:"last_entry"`
	// Refused says why there can be no takeover. TookOver is the time of the new history.
	Refused  string    `json:"refused,omitempty"`
	TookOver time.Time `json:"took_over,omitzero"`
}

func takeOver(ctx context.Context, out io.Writer, cfg *config.Config, voters consensus.Seats, yes, asJSON bool) error {
	on, err := cfg.Host()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, takeOverPatience)
	defer cancel()
	s, err := replica.FindSurvivors(ctx, &on)
	if err != nil {
		return err
	}
	a := takeOverAnswer{Schema: "exchange.takeover/v1", Members: s.Standings, From: s.Longest().ID, Entry: s.Longest().Last.Index}
	text := out
	if asJSON {
		text = io.Discard
	}
	printSurvivors(text, s, voters)
	if err = s.Check(voters); err != nil {
		a.Refused, err = err.Error(), fmt.Errorf("the takeover is refused: %w", err)
	} else {
		fmt.Fprintf(text, "the longest journal is that of replica %d; what the others had after entry %d is lost\n", a.From, a.Entry)
	}
	if err == nil && !yes {
		fmt.Fprintf(text, "nothing was changed. Keep clients away from the replicas %v, and then add --yes\n", s.List.Seats()&^voters)
	} else if err == nil {
		var now replica.Standing
		if now, err = s.TakeOver(ctx, &on, voters); err == nil {
			a.TookOver = time.Unix(0, int64(now.TookOver)).UTC()
			fmt.Fprintf(text, "the replicas %v have taken over, and the market is halted; continue it with: exchange admin resume\n", voters)
			fmt.Fprintln(text, "FIX clients log on with the sequence number 1; the feed and OUCH have new sessions")
		}
	}
	if asJSON {
		err = errors.Join(err, printJSON(out, a))
	}
	if err != nil {
		return failed(err)
	}
	return nil
}

func printSurvivors(out io.Writer, s replica.Survivors, voters consensus.Seats) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintln(w, "REPLICA\tSITE\tVOTES\tWILL VOTE\tRUNS\tEPOCH\tLAST ENTRY\tEND")
	for i, m := range membership.Of(s.List.Members) {
		if m.Site == "" {
			m.Site = "-"
		}
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\n", m.ID, m.Site, yes(m.Voter), yes(voters.Has(m.ID)), standingCells(s.Standings[i]))
	}
	w.Flush()
}

// listLost writes the tables of what this replica has set aside for takeovers.
func listLost(ctx context.Context, out io.Writer, cfg *config.Config, dir string, asJSON bool) error {
	switch {
	case dir == "":
		return errors.New("--lost: name a directory for the tables")
	case cfg.JournalDir() == "":
		return fmt.Errorf("--lost: with durability %s the replica has no journal", cfg.Durability)
	}
	own, err := replica.Inspect(cfg.JournalDir())
	if err != nil {
		return fmt.Errorf("--lost reads the journal of the file's replica, so run it on that host: %w", err)
	}
	if own.TookOver == 0 {
		return failed(fmt.Errorf("replica %d knows of no takeover. Start it, and let it reach a member of the new site", cfg.ID))
	}
	written, had, err := export.WriteLost(ctx, cfg.JournalDir(), dir, new(cfg.BookLimits()))
	if err = unlessStopped(ctx, err); err != nil {
		return failed(err)
	}
	if asJSON {
		return printJSON(out, struct {
			Schema  string        `json:"schema"`
			Written []export.Lost `json:"written"`
			Had     []string      `json:"written_before"`
		}{"exchange.lost/v1", append([]export.Lost{}, written...), append([]string{}, had...)})
	}
	for _, folder := range had {
		fmt.Fprintf(out, "%s was written before\n", folder)
	}
	for _, l := range written {
		fmt.Fprintf(out, "%s: entries %d to %d, with %d orders, %d trades and %d transfers\n", l.Folder, l.First, l.Last, l.Orders, l.Trades, l.Transfers)
	}
	if len(written)+len(had) == 0 {
		fmt.Fprintf(out, "replica %d has set nothing aside for a takeover; exchange recover shows which replicas have\n", cfg.ID)
	}
	return nil
}
