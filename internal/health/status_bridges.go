package health

import (
	"fmt"
	"time"

	"exchange/internal/cli/shell"
	"exchange/internal/replicaapi"
)

const (
	// bridgeSilence gives a bridge the time to leave a frozen replica for another one.
	bridgeSilence = 15 * time.Second
	// bridgeLag is also the limit of the alert ExchangeBridgeBehind.
	bridgeLag = 30 * time.Second
)

// printBridges says how far each NATS stream is behind, according to the leader. Without a leader,
// it asks the replica that has applied the most entries.
func printBridges(out *report, s Survey) {
	newest := new(replicaapi.Status)
	for _, st := range s.Answers() {
		if len(st.Bridges) > 0 && st.AppliedIndex >= newest.AppliedIndex {
			newest = st
		}
	}
	if leader := s.Status(s.Leader); leader != nil {
		newest = leader
	}
	for _, b := range newest.Bridges {
		lag := b.Lag.Round(time.Second)
		switch {
		case b.Silent > bridgeSilence:
			out.alarm(fmt.Sprintf("no bridge of stream %s has reported for %v. Start one, or check its log. If the stream "+
				"is no longer needed, run exchange admin retire-bridge %s", b.Stream, b.Silent.Round(time.Second), shell.Arguments(b.Stream)))
		case b.Lag > bridgeLag:
			out.alarm(fmt.Sprintf("the bridge of stream %s runs, but is %v behind; check its log and NATS", b.Stream, lag))
		default:
			fmt.Fprintf(out, "bridge: stream %s is at most %v behind\n", b.Stream, b.Lag.Truncate(time.Second)+time.Second)
		}
	}
}
