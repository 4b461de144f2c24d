package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"exchange/internal/replicaapi"
)

// idleTooLong is how long a replica may execute nothing before its status counts as outdated. A
// leader proposes an entry at least once a second.
const idleTooLong = 3 * time.Second

// idleFor returns for how long a replica has executed nothing, or 0 if that is not too long. The
// rest of its status may look healthy, because a loop that hangs leaves its last status behind.
func idleFor(st *replicaapi.Status) time.Duration {
	idle := time.Duration(st.MonoNow - st.DecidedAt)
	if st.DecidedAt == 0 || idle < idleTooLong {
		return 0
	}
	return idle.Round(time.Second)
}

// printReplica says what keeps one replica from its work.
func printReplica(out *report, s Survey, st *replicaapi.Status) {
	if st.ServeWhy != "" {
		out.warn(fmt.Sprintf("replica %d has gateway.serve = 'all', but: %s", st.ID, st.ServeWhy))
	}
	switch {
	case st.Held != "" && st.HeldFor >= heldTooLong:
		out.alarm(fmt.Sprintf("replica %d acknowledges nothing: %s", st.ID, st.Held))
	case st.Held != "":
		out.warn(fmt.Sprintf("replica %d answers late, because it waits for disks: %s", st.ID, st.Held))
	}
	if idle := idleFor(st); idle > 0 {
		out.alarm(fmt.Sprintf("replica %d has executed nothing for %v, so its market is out of date", st.ID, idle))
	}
	if st.Reason != "" {
		fmt.Fprintf(out.details(), "replica %d: %s\n", st.ID, st.Reason)
	}
	for _, id := range st.Unreachable {
		if !slices.ContainsFunc(s.Replicas, func(r ReplicaStatus) bool { return r.ID == id }) {
			out.warn(fmt.Sprintf("replica %d is down or cut off, according to replica %d", id, st.ID))
		}
	}
	printBacklogs(out, st)
}

// printBacklogs names the firms whose requests wait at a replica.
func printBacklogs(out *report, st *replicaapi.Status) {
	var lines []string
	for _, b := range st.Backlogs {
		lines = append(lines, fmt.Sprintf("%s for %v, with %d in the inbox",
			b.Participant, b.Lasted.Round(time.Second), b.Queued))
	}
	if len(lines) > 0 {
		out.warn(fmt.Sprintf("orders are waiting at replica %d, because they arrive faster than they are "+
			"executed:\n  %s", st.ID, strings.Join(lines, "\n  ")))
	}
}
