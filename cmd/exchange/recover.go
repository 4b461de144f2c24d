package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica"
	"exchange/internal/remote"

	"github.com/spf13/cobra"
)

func recoverCommand() *cobra.Command {
	var configFile, dir string
	var from int
	var aside setAsideFlags
	var site takeOverFlags
	var asJSON bool
	c := &cobra.Command{
		Use: "recover", Short: "Show what each replica has on disk, and continue from one of them", Args: cobra.NoArgs,
		Long: `After all replicas have stopped, the cluster continues by itself if nothing can be lost. Otherwise its
replicas start and wait. This command shows what each member has on disk, what each choice loses, and which
one loses least. --continue-from chooses a voter's journal. Start as many replicas as possible first: one that does not
run cannot show what it has. EPOCH counts the cluster's starts: the first one, and each one after a majority of the
replicas had stopped.

Replicas set aside the entries that the cluster continues without, and this lists them. --continue-from applies once.
It is withdrawn if the cluster turns out to be running, if another replica returns with more entries, or after two
minutes.

A replica that has crashed twice on one entry stops before that entry, and recover shows the command and its sender.
--set-aside takes that command out of the entry: its owner gets a reject, the other commands stay, and the market
continues halted. It is refused if a replica may have answered for the entry.

--take-over is the site failover, for disaster recovery (DR). After the loss of a site, it shows what each survivor has.
With --yes the named members become the voters, and the market continues halted. They begin a new history (like a
timeline in PostgreSQL) from the longest journal. It is refused while a quorum of the old voters answers, unless a
non-voter has more than they have, and while a member loads its journal. After a site failover, --continue-from or a
restore, --lost writes the orders, trades, transfers and operators' actions that were given up.`,
		Example: "  exchange recover -c replica-1.toml\n  exchange recover -c replica-1.toml --continue-from 2\n" +
			"  exchange recover -c replica-1.toml --set-aside 81234\n  exchange recover -c replica-4.toml --take-over 4,5,6\n" +
			"  exchange recover -c replica-4.toml --take-over 4,5,6 --yes\n  exchange recover -c replica-1.toml --lost /var/tmp/lost",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := aside.check(c); err != nil {
				return err
			}
			if configFile == "" {
				found, _, err := findCluster(dir)
				if err != nil {
					return err
				}
				configFile = filepath.Join(found, "replica-1.toml")
			}
			if done, err := site.run(c, configFile, asJSON); done {
				return err
			}
			cfg, err := remote.Load(configFile)
			if err != nil {
				return err
			}
			ctx, stop := untilInterrupted()
			defer stop()
			r, err := remote.SurveyDisks(ctx, cfg)
			if err != nil {
				return err
			}
			if from != 0 {
				if l, is := r.Loss[from]; is && !asJSON && !r.Member(from).NonVoter {
					fmt.Fprintln(c.OutOrStdout(), l.Text(replica.Choice{From: from}))
				}
				if r, err = r.ContinueFrom(ctx, from); err != nil {
					return failed(err)
				}
			}
			if aside.entry != 0 {
				if r, err = r.SetCommandAside(ctx, aside.entry, operatorName(aside.operator), aside.without); err != nil {
					return failed(err)
				}
			}
			r.AskForHistory(ctx)
			if asJSON {
				return printJSON(c.OutOrStdout(), r)
			}
			err = printRecovery(c.OutOrStdout(), r, from != 0, aside.entry != 0)
			if r.Accepted != nil {
				fmt.Fprintln(c.OutOrStdout(), beginsHalted)
			}
			return err
		},
	}
	c.Flags().StringVarP(&configFile, "config", "c", "", "the configuration file of any replica")
	c.Flags().StringVar(&dir, "dir", "", "directory of a demo's cluster (default: the one that is running)")
	c.Flags().IntVar(&from, "continue-from", 0, "the replica whose state the cluster continues with; what only others have is lost")
	c.Flags().BoolVar(&asJSON, "json", false, "one JSON object")
	aside.add(c)
	site.add(c)
	c.MarkFlagsMutuallyExclusive("dir", "config")
	c.MarkFlagsMutuallyExclusive("continue-from", "set-aside", "take-over", "lost")
	return c
}

// printRecovery prints what the members have; ordered: --continue-from was given, amended:
// --set-aside.
func printRecovery(out io.Writer, r *remote.Recovery, ordered, amended bool) error {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	fmt.Fprintln(w, "REPLICA\tRUNS\tEPOCH\tLAST ENTRY\tITS TIME\tEND")
	for _, m := range r.Members {
		fmt.Fprintf(w, "%d\t%s\n", m.ID, standingCells(m))
	}
	for _, m := range r.NonVoters {
		fmt.Fprintf(w, "%d*\t%s\n", m.ID, standingCells(m))
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if len(r.NonVoters) > 0 {
		fmt.Fprintln(out, "* a non-voter. If most voters are lost for good, others can replace them: --take-over IDS")
	}
	if amended && !r.Lives {
		fmt.Fprintln(out, "the command is set aside. The cluster still waits: run exchange recover again, "+
			"with one of these choices")
	}
	switch {
	case !r.Lives && printPoison(out, r):
	case !r.Lives:
		printChoices(out, r)
	case amended:
		fmt.Fprintln(out, "the cluster runs again, and the market is halted; continue it with: exchange admin resume")
	case r.Accepted != nil:
		fmt.Fprintln(out, "the cluster runs again, with new sessions of the feed and of OUCH; FIX clients have to reset their sequence numbers")
	case ordered:
		fmt.Fprintln(out, "the cluster runs, and --continue-from was withdrawn")
	default:
		fmt.Fprintln(out, "the cluster runs: there is nothing to recover")
	}
	printCommandsSetAside(out, r)
	for _, m := range r.All() {
		printAside(out, fmt.Sprintf("SET ASIDE BY REPLICA %d, ON ITS HOST", m.ID), r.SetAside[m.ID])
	}
	return nil
}

// standingCells are the columns RUNS, EPOCH, LAST ENTRY, ITS TIME and END.
func standingCells(m replica.Standing) string {
	end := "complete"
	switch {
	case m.Error != "":
		return fmt.Sprintf("%s\t-\t-\t-\t%s", runs(m), m.Error)
	case !m.HasJournal():
		return fmt.Sprintf("%s\t-\t-\t-\tit has no state", runs(m))
	case m.Poison != nil:
		end = fmt.Sprintf("it does not execute entry %d", m.Poison.Entry)
	case m.Epoch == 0:
		end = "a backup, or a journal that was replaced"
	case m.Stale:
		end = "an old copy"
	case !m.Unbroken:
		end = "entries may be missing"
	}
	at := "-"
	if m.Time != 0 {
		at = remote.Moment(time.Unix(0, m.Time))
	}
	return fmt.Sprintf("%s\t%d\t%d\t%s\t%s", runs(m), m.Epoch, m.Last.Index, at, end)
}

// printChoices says what each choice loses, and why the replicas wait.
func printChoices(out io.Writer, r *remote.Recovery) {
	for _, m := range r.All() {
		if m.Disputed { // The usual choices are refused, and their losses leave out the other site.
			fmt.Fprintln(out, "the replicas wait:", m.Waits)
			return
		}
	}
	waits := ""
	for _, m := range r.Members {
		if m.Waits != "" {
			waits = m.Waits
		}
		if l, is := r.Loss[m.ID]; is {
			fmt.Fprintln(out, l.Text(replica.Choice{From: m.ID}))
		}
	}
	if best := r.Best; best != nil && best.TakeOver != 0 {
		fmt.Fprintln(out, r.Loss[best.From].Text(*best))
	}
	for _, m := range r.NonVoters {
		waits = cmp.Or(waits, m.Waits)
	}
	if waits != "" {
		fmt.Fprintln(out, "the replicas wait:", waits)
	}
	printBest(out, r)
}

// printBest recommends the choice that loses least.
func printBest(out io.Writer, r *remote.Recovery) {
	if err := r.Refusal(); err != nil {
		fmt.Fprintln(out, err)
		fmt.Fprintln(out, "recommended: correct the certificate or the login, and run this command again")
		return
	}
	if m, loads := r.Survivors.Loading(); loads {
		fmt.Fprintf(out, "recommended: wait until replica %d has loaded its journal, and run this command again\n", m.ID)
		return
	}
	late := lateMembers(r)
	if r.Best == nil && late != 0 {
		fmt.Fprintf(out, "there is no choice yet: replica %v has not answered in time, and the market may be trading. "+
			"Check the hosts and the network, and run this command again\n", late)
		return
	}
	if r.Best == nil && !slices.ContainsFunc(r.All(), func(m replica.Standing) bool { return m.Running }) {
		fmt.Fprintln(out, "there is no choice yet: start the replicas that have a journal. If they run, repair the network")
		return
	}
	if r.Best == nil {
		fmt.Fprintln(out, "there is no choice yet: start the replicas that have a journal, or restore a backup")
		return
	}
	loss := r.Loss[r.Best.From]
	if r.Member(loss.Holder).Late {
		fmt.Fprintf(out, "recommended: run this command again when replica %d answers, which has most\n", loss.Holder)
		return
	}
	if holder := r.Member(loss.Holder); loss.Holder != 0 && !holder.Running {
		fmt.Fprintf(out, "recommended: start replica %d, which has most, and run this command again\n", holder.ID)
		return
	}
	text := "recommended: " + remote.Flags(*r.Best) + ", which loses least"
	if slices.ContainsFunc(r.Members, func(m replica.Standing) bool { return !m.Running && !m.Late }) {
		text += ", unless you can start the voters that do not run"
	}
	if late != 0 {
		text += fmt.Sprintf(". Replica %v has not answered in time: first find out whether it runs", late)
	}
	fmt.Fprintln(out, text)
}

// lateMembers returns the members that have not answered in time.
func lateMembers(r *remote.Recovery) (late consensus.Seats) {
	for _, m := range r.All() {
		if m.Late {
			late = late.With(m.ID)
		}
	}
	return late
}

// runs is the column RUNS.
func runs(m replica.Standing) string {
	if m.Late || m.Refused && !m.Running {
		return "unknown"
	}
	return yes(m.Running)
}

func yes(is bool) string {
	if is {
		return "yes"
	}
	return "no"
}
