package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/membership"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"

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

Below the table follow the version and commit of each replica's program, and the cluster version: the set of features
that is in effect. It rises when all members support a newer one.`,
		Example: "  exchange status\n  exchange status --dir /tmp/my-demo --json\n  exchange status -c replica-1.toml",
		RunE: func(c *cobra.Command, _ []string) error {
			addresses, err := t.replicas()
			if err != nil {
				return err
			}
			s := cluster.Look(addresses, full)
			if asJSON {
				err = printJSON(c.OutOrStdout(), struct {
					Schema string `json:"schema"`
					Target string `json:"target"`
					cluster.Survey
				}{"exchange.status/v1", t.is, s})
			} else {
				err = printSurvey(c.OutOrStdout(), t.is, s, full)
			}
			switch {
			case err != nil:
				return err
			case !s.Agree:
				return unsafe(fmt.Errorf("state hashes differ at command %d: replicas have diverged; keep their directories and logs", s.CommonIndex))
			case s.FeedAlarm():
				return unsafe(errors.New("the feed is wrong: see above; keep the replicas' directories and logs"))
			case s.Leader == 0:
				return failed(errors.New(t.leaderless(s)))
			case s.Status(s.Leader).Clock.Closed:
				return failed(errors.New("the market is closed because of its time: see above"))
			case s.Status(s.Leader).HeldFor >= heldTooLong:
				return failed(errHeld(s.Status(s.Leader).HeldFor))
			}
			return nil
		},
	}
	t.flags(c)
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	c.Flags().BoolVar(&full, "full", false, "also hash the whole state (stops each replica's loop for a moment)")
	return c
}

// leaderless says why nobody leads, and what to do.
func (t *target) leaderless(s cluster.Survey) string {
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

func printSurvey(out io.Writer, of string, s cluster.Survey, full bool) error {
	p := colours(out)
	columns, _ := terminalSize(out)
	fmt.Fprintln(out, of)
	if err := printTable(out, s, !onTerminal(out) || columns >= wideStatus); err != nil {
		return err
	}
	if s.Leader != 0 {
		fmt.Fprintln(out, "\nleader: "+p.green(fmt.Sprintf("replica %d", s.Leader)))
	} else if s.CouldNotAsk() != "" {
		fmt.Fprintln(out, "\nleader: "+p.red("unknown"))
	} else {
		fmt.Fprintln(out, "\nleader: "+p.red("none"))
	}
	if s.Agree && len(s.Hashes) > 0 {
		fmt.Fprintf(out, "state hashes of %d replicas are equal at command %d\n", len(s.Hashes), s.CommonIndex)
	} else if !s.Agree {
		for _, r := range s.Replicas {
			fmt.Fprintln(out, p.red(fmt.Sprintf("ALARM: replica %d has state hash %s at command %d", r.ID, s.Hashes[r.ID], s.CommonIndex)))
		}
	}
	printVersions(out, s)
	printIdentity(out, s)
	printSettings(out, s)
	printMembers(out, s)
	printStandby(out, s)
	printTime(out, s)
	printFullDisks(out, s)
	printHungDisks(out, s)
	printCertificates(out, s)
	printReference(out, s)
	printUnfiledLogins(out, s)
	printUnbacked(out, s)
	printDay(out, s)
	printRecords(out, s)
	printFeed(out, s)
	printChanges(out, s)
	leaderless, _ := s.NoQuorum()
	for _, r := range s.Replicas {
		if r.Waits != "" && s.Leader == 0 && strings.Contains(leaderless, r.Waits) {
			continue // that is why nobody leads, and is said then
		}
		if r.Status == nil {
			fmt.Fprintln(out, p.red(fmt.Sprintf("replica %d: %s", r.ID, r.Error)))
			continue
		}
		if st := r.Status; r.ID == s.Leader && st.InForce != "" {
			printInForce(out, s, st)
		}
		if why := r.Status.ServeWhy; why != "" {
			fmt.Fprintln(out, folded(out, fmt.Sprintf("replica %d has gateway.serve = 'all', but: %s", r.ID, why)))
		}
		if r.Status.Held != "" {
			fmt.Fprintln(out, p.red(fmt.Sprintf("replica %d acknowledges nothing: %s", r.ID, r.Status.Held)))
		}
		if r.Status.Reason != "" {
			fmt.Fprintln(out, folded(out, fmt.Sprintf("replica %d: %s", r.ID, r.Status.Reason)))
		}
		if full && r.Status.FullHash == "" {
			fmt.Fprintf(out, "replica %d: no hash of the whole state: %s\n", r.ID, r.Status.FullHashMissing)
		} else if full {
			fmt.Fprintf(out, "replica %d: hash of the whole state %s after command %d\n", r.ID, r.Status.FullHash, r.Status.Commands)
		}
	}
	return nil
}

// top is the greatest commit index.
func top(s cluster.Survey) (top uint64) {
	for _, st := range s.Answers() {
		top = max(top, st.CommitIndex)
	}
	return top
}

// absent says what a replica without a status does.
func absent(r *cluster.ReplicaStatus) string {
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

func printTable(out io.Writer, s cluster.Survey, wide bool) error {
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
	var nonVoters []string
	for _, r := range s.Replicas {
		cells := slices.Repeat([]any{"-"}, len(statusColumns))
		cells[1] = absent(&r)
		if st := r.Status; st != nil {
			cells = []any{st.PID, membership.RoleText(st.Role, r.NonVoter), st.Epoch, st.CommitIndex, st.AppliedIndex, top(s) - st.AppliedIndex, st.Commands,
				cmp.Or(s.Hashes[r.ID], "-"), st.FeedNumber, st.Feed.SnapshotNext, fmt.Sprintf("%d/%d", st.Connected, st.Sessions), st.Durability}
		}
		if r.NonVoter {
			nonVoters = append(nonVoters, fmt.Sprint(r.ID))
		}
		row(r.ID, func(i int) any { return cells[i] })
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if len(nonVoters) > 0 {
		fmt.Fprintf(out, "non-voters: %s (they never lead, and do not count towards a majority)\n",
			strings.Join(nonVoters, ", "))
	}
	return nil
}

// printInForce names the durability in force if it was lowered, or if a replica is configured with
// another one.
func printInForce(out io.Writer, s cluster.Survey, leader *replicaapi.Status) {
	if leader.LoweredFrom != "" {
		fmt.Fprintf(out, "durability was lowered from %s to %s within the last 24 hours, as configured in the "+
			"voters' files\n",
			leader.LoweredFrom, leader.InForce)
	}
	why := "as configured at the leader"
	if leader.Durability != leader.InForce {
		why = "until a majority of the voters is configured otherwise"
	}
	for id, st := range s.Answers() {
		if st.Durability != leader.InForce {
			fmt.Fprintf(out, "durability %s is in effect, %s; replica %d is configured with %s\n",
				leader.InForce, why, id, st.Durability)
		}
	}
}

// printChanges says how often the leader changed and why, as the replica saw it that runs longest,
// and how long a silent replica is waited for.
func printChanges(out io.Writer, s cluster.Survey) {
	var all map[string]uint64
	var most, alarms uint64
	var allowed int64
	for _, st := range s.Answers() {
		sum := uint64(0)
		for _, n := range st.LeaderChanges {
			sum += n
		}
		if sum >= most {
			all, most = st.LeaderChanges, sum
		}
		alarms = max(alarms, st.FalseAlarms)
		if st.Voter && st.Role != "leader" {
			allowed = max(allowed, cmp.Or(st.SuspectAfter, st.SilenceAllowed)) // an older program has none
		}
	}
	var reasons []string
	for _, why := range slices.Sorted(maps.Keys(all)) {
		if all[why] > 0 {
			reasons = append(reasons, fmt.Sprintf("%s %d", strings.ReplaceAll(why, "_", " "), all[why]))
		}
	}
	if len(reasons) == 0 {
		return
	}
	fmt.Fprintf(out, "leaders: %s", strings.Join(reasons, ", "))
	if allowed > 0 {
		fmt.Fprintf(out, "; a silent leader is replaced after %d ms", (allowed+1e6-1)/1e6)
	}
	if alarms > 0 {
		fmt.Fprintf(out, "; false alarms: %d", alarms)
	}
	fmt.Fprintln(out)
}

// printSettings names replicas with different configurations, each pair once.
func printSettings(out io.Writer, s cluster.Survey) {
	p := colours(out)
	for id, st := range s.Answers() {
		for _, other := range slices.Sorted(maps.Keys(st.SettingsDiffer)) {
			if other > id {
				fmt.Fprintln(out, p.red(fmt.Sprintf("replicas %d and %d have different settings: %s. A change of leader may change which settings apply: give both the same file, except for id",
					id, other, strings.Join(st.SettingsDiffer[other], ", "))))
			}
		}
	}
}

// printMembers names the files that have other members than those in force, each difference once.
func printMembers(out io.Writer, s cluster.Survey) {
	var last []string
	for id, st := range s.Answers() {
		m := cmp.Or(st.Members, new(replicaapi.MemberStatus))
		if m.Pending != "" {
			fmt.Fprintln(out, colours(out).yellow(m.Pending))
		}
		head := fmt.Sprintf("the file of replica %d differs from the members in effect", id)
		if len(m.Differences) > 0 && slices.Equal(m.Differences, last) {
			fmt.Fprintln(out, colours(out).yellow(head+" in the same way"))
		} else if len(m.Differences) > 0 {
			last = m.Differences
			fmt.Fprintln(out, colours(out).yellow(head+":\n  "+strings.Join(last, "\n  ")))
		}
	}
	if last != nil {
		fmt.Fprintln(out, folded(out, membership.Advice))
	}
}

// printReference names the differences between the replicas' files and the reference data.
func printReference(out io.Writer, s cluster.Survey) {
	advice, last := "", []string(nil)
	for id, st := range s.Answers() {
		r := st.Reference
		if r.Differences == 0 {
			continue
		}
		advice = r.Advice
		head := fmt.Sprintf("the file of replica %d differs from the reference data in effect", id)
		if slices.Equal(r.First, last) {
			fmt.Fprintln(out, colours(out).yellow(head+" in the same way"))
			continue
		}
		last = r.First
		fmt.Fprintln(out, colours(out).yellow(head+":\n  "+strings.Join(r.First, "\n  ")))
		if more := r.Differences - len(r.First); more > 0 {
			fmt.Fprintf(out, "  and %d more; exchange admin apply FILE --dry-run lists all\n", more)
		}
	}
	if advice != "" {
		fmt.Fprintln(out, folded(out, advice))
	}
}

// printDay says which day it is, by the feed's session.
func printDay(out io.Writer, s cluster.Survey) {
	for id, st := range s.Answers() {
		if id == s.Leader || s.Leader == 0 {
			fmt.Fprintf(out, "day: feed session %s\n", st.FeedSession)
			printSchedule(out, st.Schedule, s)
			printPhases(out, st.Phases)
			for _, line := range st.Busy.Lines() {
				fmt.Fprintln(out, line)
			}
			if at := st.ContinuedAt; at != 0 && st.Wall-at < int64(24*time.Hour) {
				fmt.Fprintln(out, folded(out, fmt.Sprintf("on %s the cluster began a new history, by a restore, "+
					"--continue-from or a takeover: clients may have seen orders and sequence numbers that were lost",
					time.Unix(0, at).UTC().Format(time.DateTime+" MST"))))
			}
			return
		}
	}
}

// printFeed says how far the replicas' feeds are known to be equal, and what is wrong with them.
func printFeed(out io.Writer, s cluster.Survey) {
	p, equalAt, alarm := colours(out), uint64(0), false
	for id, st := range s.Answers() {
		f := &st.Feed
		equalAt = max(equalAt, f.EqualAt)
		alarm = alarm || f.Alarm()
		for _, other := range f.Differ {
			fmt.Fprintln(out, p.red(fmt.Sprintf("ALARM: the feed of replica %d differs from that of replica %d", id, other)))
		}
		if f.SnapshotFault != "" {
			fmt.Fprintln(out, p.red(fmt.Sprintf("ALARM: replica %d: %s", id, f.SnapshotFault)))
		}
	}
	if equalAt > 0 && !alarm {
		fmt.Fprintf(out, "feeds are equal message by message at least up to %d\n", equalAt)
	}
}

// printPhases counts the instruments by phase, unless all trade continuously.
func printPhases(out io.Writer, p replicaapi.PhasesStatus) {
	if text := p.String(); text != "" {
		fmt.Fprintln(out, "instruments: "+text)
	}
	if p.NeedOperator > 0 {
		fmt.Fprintln(out, colours(out).red(folded(out, p.Alarm()+"; "+replicaapi.StuckCallAdvice)))
	}
}

// printSchedule says when the next day begins, and whose file says otherwise.
func printSchedule(out io.Writer, inForce replicaapi.ScheduleStatus, s cluster.Survey) {
	if inForce.NextDay != 0 {
		zone, _ := schedule.LoadZone(inForce.TimeZone)
		fmt.Fprintf(out, "the next day begins on %s (%s)\n",
			time.Unix(0, inForce.NextDay).In(zone).Format("Monday, 2006-01-02, at 15:04"), zone)
	}
	if inForce.Waits {
		fmt.Fprintln(out, folded(out, "the schedule is not replicated yet, and the sessions' own reset_numbers have no effect: "+
			"upgrade all replicas"))
	}
	for id, st := range s.Answers() {
		if st.Schedule.FileDiffers {
			fmt.Fprintln(out, colours(out).red(folded(out, fmt.Sprintf("the [day] settings of replica %d are not in effect: "+
				"the schedule changes when a majority of the replicas run with the same settings, or by exchange admin schedule change", id))))
		}
	}
}
