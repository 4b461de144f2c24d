package health

import (
	"strings"
	"testing"
	"time"

	"exchange/internal/replicaapi"
)

func TestBridgesInTheReport(t *testing.T) {
	for _, c := range []struct {
		lag, silent time.Duration
		want        Line
	}{
		{1500 * time.Millisecond, time.Second, Line{Fact, "bridge: stream A is at most 2s behind"}},
		{time.Minute, time.Second, Line{Alarm, "the bridge of stream A runs, but is 1m0s behind"}},
		{time.Minute, time.Minute, Line{Alarm, "no bridge of stream A has reported for 1m0s"}},
	} {
		status := &replicaapi.Status{Bridges: []replicaapi.BridgeStatus{{Stream: "A", Lag: c.lag, Silent: c.silent}}}
		for _, leader := range []int{0, 1} {
			out := new(report)
			printBridges(out, Survey{Leader: leader, Replicas: []ReplicaStatus{{ID: 1, Status: status}}})
			if len(out.lines) != 1 || out.lines[0].Level != c.want.Level || !strings.HasPrefix(out.lines[0].Text, c.want.Text) {
				t.Errorf("with the leader %d, the report is %v, want %v", leader, out.lines, c.want)
			}
		}
	}
}
