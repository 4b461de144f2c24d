package endtoend

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/testnet"
	"exchange/internal/testprogram"
)

// steadyHeartbeat is so long that a busy host does not change the leader. A test of failover gives
// its demo the flag usualHeartbeat.
const (
	steadyHeartbeat = 200 * time.Millisecond
	usualHeartbeat  = "--heartbeat=7ms"
)

// runningDemo is a demo in a directory of its own.
type runningDemo struct {
	dir  string
	file cluster.File // when its market was ready
	said *lockedBuffer
	// stop interrupts the demo, and checks that it ends in order and leaves no file. The end of the
	// test calls it too.
	stop func()
}

// launchDemo starts a demo, and returns when its market is ready.
func launchDemo(t *testing.T, args ...string) runningDemo {
	t.Helper()
	if testnet.Long { // the tests of the main job also run where a demo falls back to TCP
		needShm(t)
	}
	d := runningDemo{dir: filepath.Join(t.TempDir(), "cluster"), said: new(lockedBuffer)}
	ctx, interrupt := context.WithCancel(context.Background())
	args = append([]string{"demo", "--dir", d.dir, "--heartbeat", steadyHeartbeat.String()}, args...)
	c := testprogram.Command(ctx, program, args...)
	c.Stdout, c.Stderr = d.said, d.said
	d.stop = sync.OnceFunc(func() {
		if t.Failed() {
			t.Logf("the demo's output:\n%s\nits replicas' logs:\n%s", d.said, logsIn(d.dir))
		}
		interrupt()
		_ = c.Wait() // the error is that of the context
		if c.ProcessState == nil || !c.ProcessState.Success() {
			t.Errorf("the demo ended with %v:\n%s", c.ProcessState, d.said)
		}
		if strings.Contains(d.said.String(), "the market stays in") { // a lesson outlasts its demo
			succeeds(t, "", "clean", "--dir", d.dir)
		}
		if _, err := os.Stat(d.dir); !os.IsNotExist(err) {
			left, _ := filepath.Glob(filepath.Join(d.dir, "*"))
			t.Errorf("left behind: %v", left)
		}
	})
	t.Cleanup(d.stop)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	d.file = decoded[cluster.File](t, succeeds(t, "", "demo", "wait", "--dir", d.dir, "--json", "--timeout", "3m"))
	return d
}

// startDemo starts a demo of the sample market without traders, and returns its directory.
func startDemo(t *testing.T, args ...string) (dir string) {
	t.Helper()
	return launchDemo(t, append([]string{"--traders", "0", "--restart-after", "200ms"}, args...)...).dir
}

// waitFor waits until the replicas of a demo are in a state, and cluster.json names their leader.
func waitFor(t *testing.T, dir string, ok func(cluster.Survey) bool) (s cluster.Survey, f *cluster.File) {
	t.Helper()
	testnet.Until(t, func() bool {
		var err error
		if f, err = cluster.ReadFile(dir); err != nil {
			return false
		}
		addresses := map[int]string{}
		for _, r := range f.Replicas {
			addresses[r.ID] = r.HTTP
		}
		s = demoClient(f, dir).Look(addresses, false)
		return ok(s) && f.Leader == s.Leader
	}, "the cluster does not come to the state waited for: %+v", &s)
	return s, f
}

// crashDemo kills a demo and its replicas so that none of them tidies up.
func crashDemo(demo *exec.Cmd, f *cluster.File) {
	_ = demo.Process.Signal(syscall.SIGSTOP)
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, r := range f.Replicas {
			_ = syscall.Kill(r.PID, signal)
		}
	}
	_ = demo.Process.Kill()
	_ = demo.Wait()
}

func addKey(t *testing.T, dir, participant string) (key rest.Key) {
	t.Helper()
	out, errs, status := run(t, "", "admin", "key", "add", participant, "--max-rate", "0", "--json", "--dir", dir)
	if err := json.Unmarshal([]byte(out), &key); err != nil || status != 0 {
		t.Fatalf("key add: status %d, %v: %s", status, err, errs)
	}
	return key
}

// webURLs begins with a replica, and goes round.
func webURLs(f *cluster.File, first int) (urls []string) {
	for i := range f.Replicas {
		urls = append(urls, "http://"+f.Replicas[(first+i)%len(f.Replicas)].HTTP)
	}
	return urls
}

// logsIn is what the replicas of a directory have logged.
func logsIn(dir string) string {
	var all strings.Builder
	names, _ := filepath.Glob(filepath.Join(dir, "replica-*.log"))
	for _, name := range names {
		text, _ := os.ReadFile(name)
		all.Write(text)
	}
	return all.String()
}
