//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cluster"
)

// The same file through one book and through a cluster gives the same trades and the same state.
func TestReplayBothWays(t *testing.T) {
	needShm(t)
	var results [2]map[string]any
	for i, way := range [][]string{nil, {"--cluster"}} {
		out, errs, status := run(t, "", append([]string{"replay", "../../testdata/orderflow/small.bin", "--json"}, way...)...)
		if err := json.Unmarshal([]byte(out), &results[i]); err != nil || status != 0 {
			t.Fatalf("status %d, %v:\n%s%s", status, err, out, errs)
		}
	}
	for _, same := range []string{"orders", "accepted", "rejected", "trades", "volume", "resting", "trade_hash", "state_hash"} {
		if results[0][same] != results[1][same] {
			t.Errorf("%s: %v through one book, %v through the cluster", same, results[0][same], results[1][same])
		}
	}
}

// A demo whose reader goes away, or whose terminal is closed, ends like one that is interrupted.
func TestDemoEndsWithItsReader(t *testing.T) {
	needShm(t)
	for _, way := range []string{"hang-up", "reader gone"} {
		t.Run(way, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "cluster")
			c := programCommand("demo", "--dir", dir)
			out, err := c.StdoutPipe()
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Start(); err != nil {
				t.Fatal(err)
			}
			defer c.Process.Kill()
			_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 })
			if way == "hang-up" {
				go io.Copy(io.Discard, out)
				c.Process.Signal(syscall.SIGHUP)
			} else {
				out.Close() // its next trade finds nobody
			}
			ended := make(chan struct{})
			go func() {
				c.Process.Wait()
				close(ended)
			}()
			select {
			case <-ended:
			case <-time.After(time.Minute):
				t.Fatal("the demo goes on")
			}
			for _, r := range f.Replicas {
				if syscall.Kill(r.PID, 0) == nil {
					t.Errorf("replica %d still runs", r.ID)
				}
			}
			if _, err := os.Stat(dir); !os.IsNotExist(err) {
				left, _ := filepath.Glob(filepath.Join(dir, "*"))
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

// A demo that is killed with its replicas leaves files, which clean removes; a running one's are
// not touched.
func TestCleanAfterACrashOfEverything(t *testing.T) {
	running := launchDemo(t, "--traders", "0")
	if _, errs, status := run(t, "", "clean", "--dir", running.dir); status != 2 || !strings.Contains(errs, "another cluster is running in it") {
		t.Errorf("clean under a running demo: status %d, %s", status, errs)
	}
	running.stop()
	crashed := filepath.Join(t.TempDir(), "crashed")
	c := programCommand("demo", "--dir", crashed, "--traders", "0", "--quiet")
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	_, f := waitFor(t, crashed, func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 })
	crashDemo(c, f)
	out, errs, status := run(t, "", "clean", "--dir", crashed)
	if status != 0 || !strings.Contains(out, "removed "+crashed) {
		t.Errorf("status %d:\n%s%s", status, out, errs)
	}
	if _, err := os.Stat(crashed); !os.IsNotExist(err) {
		left, _ := filepath.Glob(filepath.Join(crashed, "*"))
		t.Errorf("left behind: %v", left)
	}
}

// What cannot be done is said: what, why, and what to do.
func TestWrongUseIsExplained(t *testing.T) {
	dir := startDemo(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	bad := filepath.Join(t.TempDir(), "bad.toml")
	if err := os.WriteFile(bad, []byte("cluster = 'x'\nspeed = 'high'\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	port := taken.Addr().(*net.TCPAddr).Port
	for _, c := range []struct {
		name   string
		stdin  string
		args   []string
		status int
		says   string
	}{
		{"a second cluster in the directory", "", []string{"demo", "--dir", dir}, 2, "another cluster is running in it"},
		{"a port in use", "", []string{"demo", "--base-port", fmt.Sprint(port - 1)}, 2, "choose others with --base-port"},
		{"an unknown key", "", []string{"serve", "-c", bad}, 2, "unknown key \"speed\""},
		{"no configuration", "", []string{"config", "check", bad + "x"}, 2, "print-defaults"},
		{"an unknown session", "", []string{"client", "--dir", dir, "--sender", "NOBODY"}, 2, "has no FIX session NOBODY>EXCHANGE"},
		{"an unknown session at the gateway", "", []string{"client", "--fix", leaderFIX(t, dir), "--sender", "NOBODY", "--patience", "500ms"}, 1, "no logon as NOBODY"},
		{"an unknown symbol to watch", "", []string{"watch", "NOPE", "--dir", dir}, 2, "unknown instrument NOPE"},
		{"an unknown instrument", "buy NOPE 1@1.00\n", []string{"client", "--dir", dir}, 0, "rejected: unknown instrument"},
		{"a price off the tick", "buy XYZ1 1@1.001\n", []string{"client", "--dir", dir}, 0, "rejected: price is not a multiple of the tick size"},
		{"a quantity of zero", "buy XYZ1 0@1.00\n", []string{"client", "--dir", dir}, 0, "rejected: quantity out of range"},
		{"no such file", "", []string{"replay", "nothing.bin"}, 2, "no such file"},
		{"not an order-flow file", "", []string{"replay", bad}, 2, "not an order-flow file"},
		{"an unknown command", "", []string{"sing"}, 2, "unknown command"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, errs, status := run(t, c.stdin, c.args...)
			if status != c.status || !strings.Contains(out+errs, c.says) {
				t.Errorf("status %d, it should be %d and say %q:\n%s%s", status, c.status, c.says, out, errs)
			}
		})
	}
}

func leaderFIX(t *testing.T, dir string) string {
	f, err := cluster.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	return f.Addresses(cluster.Replica.FIXAddress)[0]
}
