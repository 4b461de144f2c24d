//go:build long

package endtoend

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cluster"
)

// Orders come over FIX and OUCH on two days, and are read from the running cluster in each way.
func TestTradesAndOrdersOfARunningCluster(t *testing.T) {
	dir := startDemo(t, "--restart-after", "1h")
	survey, f := waitFor(t, dir, func(s cluster.Survey) bool {
		return s.Leader != 0 && s.Replicas[s.Leader-1].Status.ClusterVersion > 9
	})
	must := func(stdin string, args ...string) string {
		t.Helper()
		out, errs, status := run(t, stdin, args...)
		if status != 0 {
			t.Fatalf("%q: status %d: %s%s", args, status, out, errs)
		}
		return out + errs
	}
	has := func(text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("%q is missing in\n%s", part, text)
			}
		}
	}
	must("buy ABC 500@20.05 gtc\nquit\n", "client", "--dir", dir, "--sender", "CLIENT1")
	must("sell ABC 100@20.00\nquit\n", "client", "--dir", dir, "--ouch", "demo", "--username", f.OUCH[0].Username)
	must("", "admin", "new-day", "--id", freshID(), "--dir", dir)
	must("sell ABC 50@20.05\nquit\n", "client", "--dir", dir, "--sender", "CLIENT2")

	follower := f.Replicas[survey.Leader%3]
	config, files := filepath.Join(dir, "replica-"+string(rune('0'+follower.ID))+".toml"), t.TempDir()
	has(must("", "trades", "--dir", dir), ",ABC,20.05,50,1002.50,sell,", "1 trade of the day ", "the next day had not begun")
	has(must("", "trades", "--full-speed", "-c", config, "--day", "yesterday", "--format", "jsonl"),
		`"quantity":100,"value":"2005.00"`, `"sell_session":"`+f.OUCH[0].Username+`"`, `"sell_client_order_id":"1"`)
	has(must("", "orders", "--full-speed", "--dir", dir, "--id", "1"), "bought 100 at 20.05", "carried over", "with 350: 150 of 500 traded")
	has(must("", "orders", "--full-speed", "--dir", dir, "--order-id", "2"), "sold 100 at 20.05", "It is filled")

	backup, file := filepath.Join(files, "backup"), filepath.Join(files, "all.parquet")
	must("", "trades", "--full-speed", "-c", config) // it waits until the follower has all entries
	must("", "backup", "-c", config, "-o", backup)
	var summary struct {
		Rows, Quantity int
		Value          string
		Complete       bool
	}
	out := must("", "trades", "--full-speed", "--dir", dir, "--dir", backup, "--day", "all", "-o", file, "--json")
	if err := json.Unmarshal([]byte(out), &summary); err != nil || summary.Rows != 2 || summary.Quantity != 150 ||
		summary.Value != "3007.50" || !summary.Complete {
		t.Errorf("%v: %s", err, out)
	}
	has(must("", "orders", "--full-speed", "--dir", backup, "--day", "yesterday", "--allow-early-end"),
		",accepted,ABC,", "4 order events")
	has(must("", "trades", "--full-speed", "--dir", backup, "--day", "all"), "2 trades")
	refused(t, exitFailed, []string{"orders", "--full-speed", "--dir", backup, "--day", "yesterday"}, "may not be today")

	// A quiet market's book is known after its last command, but only with the cluster's word.
	journal := strings.TrimSuffix(config, "toml") + "journal"
	now := time.Now().Format(time.RFC3339Nano)
	has(must("", "replay", "--journal", journal, "-c", config, "--to", now), "trades      2")
	for _, early := range []string{"2001-01-01T00:00:00Z", "1970-01-01T00:00:00Z"} {
		refused(t, exitCannotRun, []string{"replay", "--journal", journal, "--to", early}, "the market begins later")
	}
	refused(t, exitFailed, []string{"replay", "--journal", backup, "-c", config, "--to", now}, "ends before that moment")
	refused(t, exitFailed, []string{"replay", "--journal", journal, "-c", config, "--to", "2099-01-01T00:00:00Z"},
		"ends before that moment")

	for _, c := range []struct{ flags, says string }{
		{"--symbol NONE", "no such symbol"}, {"--participant NONE", "no such participant"}, {"--day 2001-01-01", "nothing of that date"},
		{"--symbol=", "--symbol is empty"}, {"--format jsonl", "says csv"},
	} {
		args := []string{"trades", "--full-speed", "--dir", dir, "-o", filepath.Join(files, "none.csv")}
		refused(t, exitCannotRun, append(args, strings.Fields(c.flags)...), c.says)
	}
	if left, _ := filepath.Glob(filepath.Join(files, "*none*")); len(left) > 0 {
		t.Errorf("a refused export left %v", left)
	}
	refused(t, exitCannotRun, []string{"orders", "--dir", dir, "-o", file}, "the file exists")
	refused(t, exitFailed, []string{"orders", "--full-speed", "--dir", dir, "--id", "nothing"}, "no order has the id nothing")

	reader, closed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	defer closed.Close()
	c := programCommand("trades", "--full-speed", "--dir", dir)
	var said lockedBuffer
	c.Stdout, c.Stderr = closed, &said
	_ = c.Run()
	if c.ProcessState.ExitCode() != exitCannotRun || !strings.Contains(said.String(), "broken pipe") {
		t.Errorf("into a closed pipe: status %d: %s", c.ProcessState.ExitCode(), said.String())
	}

	// A replica that has stopped lacks the rest of the day.
	if err := syscall.Kill(follower.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	must("sell ABC 1@20.05\nquit\n", "client", "--dir", dir, "--sender", "CLIENT2")
	out, errs, status := run(t, "", "trades", "--full-speed", "-c", config)
	has(out+errs, ",ABC,20.05,50,", "NOT COMPLETE", "this replica is stopped or behind")
	if status != exitFailed {
		t.Errorf("from a stopped replica: status %d", status)
	}
	has(must("", "trades", "--full-speed", "--dir", dir), "2 trades")
	for _, day := range []string{"today", "all"} {
		out, errs, status = run(t, "", "trades", "--full-speed", "--dir", journal, "--day", day)
		has(out+errs, ",ABC,20.05,50,", "NOT COMPLETE", "--allow-early-end")
		if status != exitFailed {
			t.Errorf("%s from a stopped replica's directory: status %d", day, status)
		}
	}
	has(must("", "trades", "--full-speed", "--dir", journal, "--allow-early-end"), "1 trade of")
	leader := filepath.Join(dir, "replica-"+string(rune('0'+survey.Leader))+".toml")
	has(must("", "trades", "--full-speed", "-c", leader, "--dir", backup), "2 trades")

	// Its last whole day is not yesterday once the day has changed again.
	must("", "admin", "new-day", "--id", freshID(), "--dir", dir)
	refused(t, exitFailed, []string{"trades", "--full-speed", "-c", config, "--day", "yesterday"}, "these records end in the day")
}
