//go:build long

package endtoend

import (
	"io"
	"os"
	"testing"

	"exchange/internal/bridge/natstest"
	"exchange/internal/replicaapi"
)

// The market is closed, so only the bridge's own reports can tell that it lives.
func TestDeadBridgeShowsUntilItIsRetired(t *testing.T) {
	t.Parallel()
	s, server := newServed(t, nil), natstest.Start(t, "")
	s.startAll()
	s.whole()
	s.admin("", "end-day")
	lag := func(id int) (float64, bool) { return figure(s.scrape(id), "exchange_bridge_lag_seconds", "EXCHANGE") }
	bridge := startBridge(t, io.Discard, "-c", s.file[1], "--nats", server.URL())
	s.untilStatus(0, "bridge: stream EXCHANGE is at most")
	for id, c := range s.cfg {
		s.until("a file of bridges", func() bool {
			_, err := os.Stat(c.Path("bridges"))
			return err == nil
		})
		if status, body := s.ask(id, replicaapi.BridgePath); status != 400 {
			t.Errorf("a report without its header is answered with %d: %s", status, body)
		}
	}

	_ = bridge.Process.Kill()
	s.end(1, 2, 3)
	s.startAll()
	s.whole()
	s.admin("", "switchover")
	s.untilStatus(0, "no bridge of stream EXCHANGE has reported")
	if seconds, _ := lag(s.leader(0)); seconds < 10 {
		t.Errorf("the lag of a dead bridge is %v s", seconds)
	}

	s.says(1, "admin retire-bridge OTHER", "no bridge has reported on that stream")
	s.says(0, "admin retire-bridge EXCHANGE", "is not monitored")
	s.says(0, "admin actions", "the stream is no longer monitored")
	for id := range s.cfg {
		s.until("the end of the metric", func() bool {
			_, shown := lag(id)
			return !shown
		})
	}
}
