package health

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"exchange/internal/membership"
	"exchange/internal/replicaapi"
	"exchange/internal/schedule"
)

// Report describes a cluster: facts, warnings and alarms. full adds the hashes of the whole state.
func Report(s Survey, full bool) []Line {
	out := new(report)
	printReport(out, s, full)
	return out.lines
}

func printReport(out *report, s Survey, full bool) {
	if s.Agree && len(s.Hashes) > 0 {
		fmt.Fprintf(out.details(), "state hashes of %d replicas are equal at command %d\n", len(s.Hashes), s.CommonIndex)
	} else if !s.Agree {
		for _, r := range s.Replicas {
			out.alarm(fmt.Sprintf("ALARM: replica %d has state hash %s at command %d", r.ID, s.Hashes[r.ID], s.CommonIndex))
		}
	}
	if s.HashRefused != "" {
		out.warn("could not compare all state hashes: " + s.HashRefused)
	}
	printStates(out, s)
	printVersions(out, s)
	printIdentity(out, s)
	printSettings(out, s)
	printMembers(out, s)
	printStandby(out, s)
	printTime(out, s)
	printRefusedOrders(out, s)
	printFullDisks(out, s)
	printHungDisks(out, s)
	printCertificates(out, s)
	printReference(out, s)
	printUnfiledLogins(out, s)
	printUnbacked(out, s)
	printLimits(out, s)
	printDay(out, s)
	printRecords(out, s)
	printArchives(out, s)
	printFeed(out, s)
	printBridges(out, s)
	printChanges(out.details(), s)
	printSpuriousFailovers(out, s)
	leaderless, _ := s.NoQuorum()
	for _, r := range s.Replicas {
		if r.Waits != "" && s.Leader == 0 && strings.Contains(leaderless, r.Waits) {
			continue // that is why nobody leads, and is said then
		}
		if r.Status == nil {
			out.alarm(fmt.Sprintf("replica %d: %s", r.ID, r.Error))
			continue
		}
		if st := r.Status; r.ID == s.Leader && st.InForce != "" {
			printInForce(out, s, st)
		}
		printReplica(out, s, r.Status)
		if full && r.Status.FullHash == "" {
			fmt.Fprintf(out, "replica %d: no hash of the whole state: %s\n", r.ID, r.Status.FullHashMissing)
		} else if full {
			fmt.Fprintf(out, "replica %d: hash of the whole state %s after command %d\n", r.ID, r.Status.FullHash, r.Status.Commands)
		}
	}
}

// printStates names the replicas that have found a difference when they compared their states.
func printStates(out *report, s Survey) {
	for id, st := range s.Answers() {
		for _, other := range st.StateDiffer {
			out.alarm(fmt.Sprintf("ALARM: the state of replica %d differs from that of replica %d; "+
				"keep their directories and logs", id, other))
		}
	}
}

// printInForce names the durability in force if it was lowered, or if a replica is configured with
// another one.
func printInForce(out *report, s Survey, leader *replicaapi.Status) {
	if leader.LoweredFrom != "" {
		out.warn(fmt.Sprintf("durability was lowered from %s to %s within the last 24 hours, as configured in the "+
			"voters' files",
			leader.LoweredFrom, leader.InForce))
	}
	why := "as configured at the leader"
	if leader.Durability != leader.InForce {
		why = "until a majority of the voters is configured otherwise"
	}
	for id, st := range s.Answers() {
		if st.Durability != leader.InForce {
			out.warn(fmt.Sprintf("durability %s is in effect, %s; replica %d is configured with %s",
				leader.InForce, why, id, st.Durability))
		}
	}
}

// printChanges says how often the leader changed and why, as the replica saw it that runs longest,
// and how long a silent replica is waited for.
func printChanges(out io.Writer, s Survey) {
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
			allowed = max(allowed, st.SuspectAfter)
		}
	}
	var reasons []string
	for _, end := range leaderEnds {
		if all[end.key] > 0 {
			reasons = append(reasons, fmt.Sprintf("%d after a leader %s", all[end.key], end.text))
		}
	}
	if most == 0 {
		return
	}
	fmt.Fprintf(out, "changes of leader: %s", cmp.Or(strings.Join(reasons, ", "), "none"))
	if allowed > 0 {
		fmt.Fprintf(out, "; a silent leader is replaced after %d ms", (allowed+1e6-1)/1e6)
	}
	if alarms > 0 {
		fmt.Fprintf(out, "; false suspicions: %d", alarms)
	}
	fmt.Fprintln(out)
}

// printSettings names replicas with different configurations, each pair once.
func printSettings(out *report, s Survey) {
	for id, st := range s.Answers() {
		for _, other := range slices.Sorted(maps.Keys(st.SettingsDiffer)) {
			if other > id {
				out.alarm(fmt.Sprintf("replicas %d and %d have different settings: %s. A change of leader may change which settings apply: give both the same file, except for id",
					id, other, strings.Join(st.SettingsDiffer[other], ", ")))
			}
		}
	}
}

// printMembers names the files that have other members than those in force, each difference once.
func printMembers(out *report, s Survey) {
	var last []string
	for id, st := range s.Answers() {
		m := cmp.Or(st.Members, new(replicaapi.MemberStatus))
		if m.Pending != "" {
			out.warn(m.Pending)
		}
		head := fmt.Sprintf("the file of replica %d differs from the members in effect", id)
		if len(m.Differences) > 0 && slices.Equal(m.Differences, last) {
			out.warn(head + " in the same way")
		} else if len(m.Differences) > 0 {
			last = m.Differences
			out.warn(head + ":\n  " + strings.Join(last, "\n  "))
		}
	}
	if last != nil {
		out.warn(membership.Advice)
	}
}

// printReference names the differences between the replicas' files and the reference data.
func printReference(out *report, s Survey) {
	advice, last := "", []string(nil)
	for id, st := range s.Answers() {
		r := st.Reference
		if r.Differences == 0 {
			continue
		}
		advice = r.Advice
		head := fmt.Sprintf("the file of replica %d differs from the reference data in effect", id)
		if slices.Equal(r.First, last) {
			out.warn(head + " in the same way")
			continue
		}
		last = r.First
		out.warn(head + ":\n  " + strings.Join(r.First, "\n  "))
		if more := r.Differences - len(r.First); more > 0 {
			out.warn(fmt.Sprintf("  and %d more; exchange admin apply FILE --dry-run lists all", more))
		}
	}
	if advice != "" {
		out.warn(advice)
	}
}

// printDay says which day it is, by the feed's session.
func printDay(out *report, s Survey) {
	for id, st := range s.Answers() {
		if id == s.Leader || s.Leader == 0 {
			fmt.Fprintf(out.details(), "day: feed session %s\n", st.FeedSession)
			printSchedule(out, st.Schedule, s)
			printPhases(out, st.Phases)
			for _, line := range st.Busy.Lines() {
				out.warn(line)
			}
			if st.Halted {
				out.warn("the whole market is halted; exchange admin resume ends the halt")
			}
			if at := st.ContinuedAt; at != 0 && st.Wall-at < int64(24*time.Hour) {
				out.warn(fmt.Sprintf("on %s the cluster began a new history, by a restore, "+
					"--continue-from or a site failover: clients may have seen orders and sequence numbers "+
					"that were lost",
					time.Unix(0, at).UTC().Format(time.DateTime+" MST")))
			}
			return
		}
	}
}

// printFeed says how far the replicas' feeds are known to be equal, and what is wrong with them.
func printFeed(out *report, s Survey) {
	equalAt, alarm := uint64(0), false
	for id, st := range s.Answers() {
		f := &st.Feed
		equalAt = max(equalAt, f.EqualAt)
		alarm = alarm || f.Alarm()
		for _, other := range f.Differ {
			out.alarm(fmt.Sprintf("ALARM: the feed of replica %d differs from that of replica %d", id, other))
		}
		if f.SnapshotFault != "" {
			out.alarm(fmt.Sprintf("ALARM: replica %d: %s", id, f.SnapshotFault))
		}
	}
	if equalAt > 0 && !alarm {
		fmt.Fprintf(out.details(), "feeds are equal message by message at least up to %d\n", equalAt)
	}
}

// printPhases counts the instruments by phase, unless all trade continuously.
func printPhases(out *report, p replicaapi.PhasesStatus) {
	if text := p.String(); text != "" {
		fmt.Fprintln(out.detailsUnless(p.Instruments["halted"] > 0), "instruments: "+text)
	}
	if p.NeedOperator > 0 {
		out.alarm(p.Alarm() + "; " + replicaapi.StuckCallAdvice)
	}
}

// printSchedule says when the next day begins, and whose file says otherwise.
func printSchedule(out *report, inForce replicaapi.ScheduleStatus, s Survey) {
	if inForce.NextDay != 0 {
		zone, _ := schedule.LoadZone(inForce.TimeZone)
		fmt.Fprintf(out.details(), "the next day begins on %s (%s)\n",
			time.Unix(0, inForce.NextDay).In(zone).Format("Monday, 2006-01-02, at 15:04"), zone)
	}
	if err := schedule.CheckZone(inForce.TimeZone); err != nil {
		out.warn(fmt.Sprintf("the market's time zone: %v (exchange admin schedule change --time-zone NAME)", err))
	}
	for id, st := range s.Answers() {
		if st.Schedule.FileDiffers {
			out.alarm(fmt.Sprintf("the [day] settings of replica %d are not in effect: "+
				"use exchange admin schedule change, or correct the file and restart the replica", id))
		}
	}
}
