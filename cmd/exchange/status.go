package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"exchange/internal/health"
	"exchange/internal/membership"
	"exchange/internal/remote"
	"exchange/internal/replicaapi"

	"github.com/spf13/cobra"
)

func statusCommand() *cobra.Command {
	var t target
	var asJSON, full bool
	c := &cobra.Command{
		Use: "status", Short: "Show the leader, the progress of each replica, and whether their states are equal", Args: cobra.NoArgs,
		Long: `Asks every replica, and compares their states at the last command that all have executed. The replicas
compare their feeds among themselves, message by message. Exit status 3 if states or feeds differ, 1 if there is no
leader, or if the leader has acknowledged nothing for 3 s because it waits for disks.

  PID         the replica's process id
  ROLE        leader, follower, candidate, non-voter, or catching up;
              without a status: starting, waiting, down, or unknown if
              it could not be asked
  TERM        the last leader's proposal number. It rises with each new
              leader, in steps of any size, and begins low again after a
              majority of the replicas has restarted. In JSON: epoch
  COMMIT      committed log entries: a majority has them
  APPLIED     log entries that the replica has executed
  LAG         committed entries that it has not executed yet
  COMMANDS    orders, logons and other commands in the executed entries
  FEED        the sequence number of its last market data message
  SNAPSHOT    a book snapshot continues from this message or a later one
  SESSIONS    connected sessions / all sessions

Below the table, two lines describe a healthy cluster. They end with the version of the leader's program, and the
cluster version: the set of features that is in effect. Warnings, waiting orders, an unfinished upgrade, and the lag of
other sites and of bridges always follow. With --full, or if the cluster is not healthy, all details are shown. They
begin with whether the market trades, and how many more failures the cluster survives. --full makes clients wait
while the whole state is hashed; --json and the operator's page have the details without that pause.`,
		Example: "  exchange status\n  exchange status --dir /tmp/my-demo --json\n  exchange status -c replica-1.toml",
		RunE: func(c *cobra.Command, _ []string) error {
			api := remote.NewClient()
			addresses, err := t.replicas(api)
			if err != nil {
				return err
			}
			s := api.Look(addresses, full)
			if asJSON {
				err = printJSON(c.OutOrStdout(), struct {
					Schema string `json:"schema"`
					Target string `json:"target"`
					remote.Survey
				}{"exchange.status/v1", t.is, s})
			} else {
				err = printSurvey(adviseLeader(c, api, addresses, s), t.is, s, full)
			}
			switch {
			case err != nil:
				return err
			case !s.Agree:
				return unsafe(fmt.Errorf("state hashes differ at command %d: replicas have diverged; keep their directories and logs", s.CommonIndex))
			case s.FeedAlarm():
				return unsafe(errors.New("the feed is wrong: see above; keep the replicas' directories and logs"))
			case len(s.Hashes) < 2 && s.Diverged():
				return unsafe(errors.New("the replicas report different states; keep their directories and logs"))
			case loneFollower(s) != nil:
				return nil
			case s.Leader == 0:
				return failed(errors.New(t.leaderless(s)))
			case s.Status(s.Leader).Clock.Closed:
				return failed(errors.New("the market is closed because of its time: see above"))
			case s.Held() != nil:
				return failed(s.Held())
			}
			return nil
		},
	}
	t.flags(c)
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	c.Flags().BoolVar(&full, "full", false, "show all details, and hash the whole state (stops each replica's loop for a moment)")
	return c
}

// loneFollower returns the status of the only replica that was asked, if it follows a leader and
// reaches a majority. Otherwise it returns nil.
func loneFollower(s remote.Survey) *replicaapi.Status {
	for _, st := range s.Answers() {
		if len(s.Replicas) == 1 && st.Role == "follower" && st.Leader != 0 && st.Majority && !st.Clock.Closed {
			return st
		}
	}
	return nil
}

// leaderless says why nobody leads, and what to do.
func (t *target) leaderless(s remote.Survey) string {
	why, lost := s.NoQuorum()
	switch {
	case why == "":
		return cmp.Or(s.CouldNotAsk(), "there is no leader: see the replicas' reasons above")
	case lost && t.config == "" && t.http == "":
		return why + ". Stop the demo with Ctrl-C and start it again"
	case lost:
		return why + ". Start the replicas that are not running. If they had journals before, restore the earlier " +
			"durability setting to continue from those journals. " +
			"If they had no journals and have stopped, the day's orders are lost: stop all replicas, and start " +
			"each voter once with --found"
	}
	return why
}

// wideStatus is how many columns the whole table needs.
const wideStatus = 125

func printSurvey(out io.Writer, of string, s remote.Survey, full bool) error {
	p := colours(out)
	columns, _ := terminalSize(out)
	fmt.Fprintln(out, of)
	if err := printTable(out, s, !onTerminal(out) || columns >= wideStatus); err != nil {
		return err
	}
	if summary := health.Summary(s.Survey); summary != nil && !full {
		fmt.Fprintln(out)
		fmt.Fprintln(out, p.green(folded(out, summary[0].Text)))
		printHealth(out, summary[1:])
		return nil
	}
	printNonVoters(out, s)
	if s.Leader != 0 {
		fmt.Fprintln(out, "\nleader: "+p.green(fmt.Sprintf("replica %d", s.Leader)))
	} else if st := loneFollower(s); st != nil {
		fmt.Fprintf(out, "\nleader: replica %d, according to replica %d; the leader was not asked\n", st.Leader, st.ID)
	} else if s.CouldNotAsk() != "" {
		fmt.Fprintln(out, "\nleader: "+p.red("unknown"))
	} else {
		fmt.Fprintln(out, "\nleader: "+p.red("none"))
	}
	if s.Leader != 0 && len(s.Replicas) > 1 { // One replica alone does not show how many are healthy.
		printHealth(out, []health.Line{s.Verdict()})
	}
	printHealth(out, health.Report(s.Survey, full))
	return nil
}

// printHealth prints each line in the colour of its level.
func printHealth(out io.Writer, lines []health.Line) {
	p := colours(out)
	for _, line := range lines {
		text := folded(out, line.Text)
		switch line.Level {
		case health.Alarm:
			text = p.red(text)
		case health.Warning:
			text = p.yellow(text)
		}
		fmt.Fprintln(out, text)
	}
}

// top is the greatest commit index.
func top(s remote.Survey) (top uint64) {
	for _, st := range s.Answers() {
		top = max(top, st.CommitIndex)
	}
	return top
}

// absent says what a replica without a status does.
func absent(r *remote.ReplicaStatus) string {
	if r.Waits != "" {
		return "waiting"
	}
	if r.Starting {
		return "starting"
	}
	if r.Unknown {
		return "unknown"
	}
	return "down"
}

// statusColumns are those of the table, after REPLICA. A narrow terminal has no room for the wide
// ones.
var statusColumns = []struct {
	title string
	wide  bool
}{
	{"PID", false}, {"ROLE", false}, {"TERM", false}, {"COMMIT", false}, {"APPLIED", true}, {"LAG", false}, {"COMMANDS", false},
	{"STATE HASH", true}, {"FEED", false}, {"SNAPSHOT", true}, {"SESSIONS", false}, {"DURABILITY", true},
}

func printTable(out io.Writer, s remote.Survey, wide bool) error {
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	row := func(first any, cell func(column int) any) {
		fmt.Fprint(w, first)
		for i, c := range statusColumns {
			if wide || !c.wide {
				fmt.Fprintf(w, "\t%v", cell(i))
			}
		}
		fmt.Fprintln(w)
	}
	row("REPLICA", func(i int) any { return statusColumns[i].title })
	for _, r := range s.Replicas {
		cells := slices.Repeat([]any{"-"}, len(statusColumns))
		cells[1] = absent(&r)
		if st := r.Status; st != nil {
			cells = []any{st.PID, membership.RoleText(st.Role, r.NonVoter), st.Epoch, st.CommitIndex, st.AppliedIndex, top(s) - st.AppliedIndex, st.Commands,
				cmp.Or(s.Hashes[r.ID], "-"), st.FeedNumber, st.Feed.SnapshotNext, fmt.Sprintf("%d/%d", st.Connected, st.Sessions), st.Durability}
		}
		row(r.ID, func(i int) any { return cells[i] })
	}
	return w.Flush()
}

// printNonVoters names the non-voters, because the table has no role for a replica that is down.
func printNonVoters(out io.Writer, s remote.Survey) {
	var nonVoters []string
	for _, r := range s.Replicas {
		if r.NonVoter {
			nonVoters = append(nonVoters, fmt.Sprint(r.ID))
		}
	}
	if len(nonVoters) > 0 {
		fmt.Fprintf(out, "non-voters: %s (they never lead, and do not count towards a majority)\n",
			strings.Join(nonVoters, ", "))
	}
}
