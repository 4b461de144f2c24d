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
	"exchange/internal/membership"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

// takeOverPatience is how long the replicas try a takeover.
const takeOverPatience = 2 * time.Minute

// takeOverFlags are the flags of recover for the loss of a site.
type takeOverFlags struct {
	voters, lost string
	oldJournal   string
	yes          bool
}

func (f *takeOverFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.voters, "take-over", "",
		"site failover: the members that become the voters, like 4,5,6; without --yes nothing is changed")
	c.Flags().BoolVar(&f.yes, "yes", false,
		"with --take-over: carry out the site failover; writes that only the lost members have are discarded")
	c.Flags().StringVar(&f.lost, "lost", "",
		"export this replica's writes that a new history discarded to this directory, as CSV")
	c.Flags().StringVar(&f.oldJournal, "old-journal", "", "with --lost: the journal's directory from before a restore")
}

// run carries the flags out; done is false if none is given.
func (f *takeOverFlags) run(c *cobra.Command, configFile string, asJSON bool) (done bool, err error) {
	takesOver, lists := c.Flags().Changed("take-over"), c.Flags().Changed("lost")
	switch {
	case f.yes && !takesOver:
		return true, errors.New("--yes belongs to --take-over; add it, or leave --yes out")
	case f.oldJournal != "" && !lists:
		return true, errors.New("--old-journal belongs to --lost; add it, or leave --old-journal out")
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
		return true, listLost(ctx, c.OutOrStdout(), cfg, f.lost, f.oldJournal, asJSON)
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
	// Loss is what the takeover gives up.
	Loss remote.Loss `json:"loss"`
	// Confirms is true if the command confirms the last takeover, and begins no new history.
	Confirms bool `json:"confirms,omitempty"`
	// Refused says why there can be no takeover. TookOver is the time of the new history.
	Refused  string    `json:"refused,omitempty"`
	TookOver time.Time `json:"took_over,omitzero"`
}

func takeOver(ctx context.Context, out io.Writer, cfg *config.Config, voters consensus.Seats, yes, asJSON bool) error {
	cfg.Follow(nil) // all requests then share their connections
	on, err := cfg.Host()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, takeOverPatience)
	defer cancel()
	r, err := remote.SurveyDisks(ctx, cfg)
	if err == nil && lateMembers(r)&voters != 0 {
		r, err = remote.SurveyDisks(ctx, cfg) // a slow handshake of the first survey serves this one
	}
	if err != nil {
		return err
	}
	s := r.Survivors
	a := takeOverAnswer{Schema: "exchange.takeover/v1", Members: s.Standings, From: s.Longest().ID, Entry: s.Longest().Last.Index}
	a.Loss = r.Loss[a.From]
	a.Confirms = s.Confirms(voters)
	text := out
	if asJSON {
		text = io.Discard
	}
	printSurvivors(text, r, voters)
	if err := r.Refusal(); err != nil {
		fmt.Fprintln(text, "WARNING:", err)
	}
	if a.Confirms {
		fmt.Fprintln(text, "these voters have taken over already; if you confirm that, the old voters give up all that they have traded since")
	} else if err = s.Check(voters); err != nil {
		a.Refused, err = err.Error(), fmt.Errorf("the site failover is refused: %w", err)
	} else {
		fmt.Fprintf(text, "the longest journal is that of replica %d; what the others had after entry %d is lost\n", a.From, a.Entry)
		fmt.Fprintln(text, a.Loss.Text(replica.Choice{From: a.From, TakeOver: voters}))
	}
	if err == nil && !yes {
		fmt.Fprintln(text, "nothing was changed.", fenceAdvice(s.List.Seats()&^voters))
	} else if err == nil {
		var now replica.Standing
		if now, err = s.TakeOver(ctx, &on, voters); err == nil {
			a.TookOver = time.Unix(0, int64(now.TookOver)).UTC()
		}
		if err == nil && a.Confirms {
			fmt.Fprintln(text, "the site failover is confirmed, and its market continues as it was; "+
				"start the old replicas")
		} else if err == nil {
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

func fenceAdvice(replaced consensus.Seats) string {
	if replaced == 0 {
		return "To carry out the site failover, add --yes"
	}
	return fmt.Sprintf("Keep clients away from the replicas %v, and then add --yes. "+
		"That also discards all that they trade from now on", replaced)
}

func printSurvivors(out io.Writer, r *remote.Recovery, voters consensus.Seats) {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintln(w, "REPLICA\tSITE\tVOTES\tWILL VOTE\tRUNS\tEPOCH\tLAST ENTRY\tITS TIME\tEND")
	for _, m := range membership.Of(r.Survivors.List.Members) {
		if m.Site == "" {
			m.Site = "-"
		}
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\n", m.ID, m.Site, yes(m.Voter), yes(voters.Has(m.ID)), standingCells(r.Member(m.ID)))
	}
	w.Flush()
}
