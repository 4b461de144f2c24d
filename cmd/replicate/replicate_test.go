package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cli"
	"exchange/internal/replicate/cluster"
)

// The tests here run the program itself, with real servers behind it. TestMain builds it once.
var program string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "replicate-test-")
	if err == nil {
		program = filepath.Join(dir, "replicate")
		var out []byte
		if out, err = exec.Command("go", "build", "-o", program, ".").CombinedOutput(); err != nil {
			err = fmt.Errorf("build: %w\n%s", err, out)
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	os.RemoveAll(dir)
	os.Exit(code)
}

// patience bounds every wait: the machine may be busy.
const patience = time.Minute

// needs skips a test whose server is not installed. CI installs it, and may not pass that way.
func needs(t *testing.T, server, install string) {
	t.Helper()
	if _, err := exec.LookPath(server); err != nil {
		message := fmt.Sprintf("%s is not installed, so this was not tested: %s", server, install)
		if os.Getenv("CI") != "" {
			t.Fatal(message)
		}
		t.Skip(message)
	}
}

// traceBegins finds the first line of a Go stack trace. Its first traceHead bytes show the cause.
var traceBegins = regexp.MustCompile(`(?m)^(panic: |fatal error: |unexpected fault |runtime: |SIG[A-Z]+: |.*http: panic )`)

const traceHead = 6000

// start runs a cluster for a test, with a leader and all replicas voting.
func start(t *testing.T, o cluster.Options) (*cluster.Cluster, cluster.Survey) {
	t.Helper()
	o.Program, o.Replicas, o.Notice = program, 3, func(line string) { t.Log(line) }
	c, err := cluster.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, m := range c.Members {
				t.Logf("replica %d: %s", m.ID, c.LastLine(m.ID))
				log, _ := os.ReadFile(filepath.Join(c.Dir(), fmt.Sprintf("replica-%d.log", m.ID)))
				if at := traceBegins.FindIndex(log); at != nil {
					t.Logf("replica %d has crashed:\n%s", m.ID, log[at[0]:min(at[0]+traceHead, len(log))])
				}
			}
		}
		c.Stop()
	})
	return c, ready(t, c)
}

func ready(t *testing.T, c *cluster.Cluster) cluster.Survey {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	s, err := c.WaitReady(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// equal waits until all replicas have the same data.
func equal(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	for until := time.Now().Add(patience); time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		s := c.Ask(true)
		if one, other := s.Differ(); one != 0 {
			t.Fatalf("replicas %d and %d have different data at offset %d", one, other, s.Replicas[one-1].Application.Offset)
		}
		offsets := map[uint64]bool{}
		for _, r := range s.Replicas {
			if r.Application == nil {
				offsets[0], offsets[1] = true, true // no answer
				continue
			}
			offsets[r.Application.Offset] = true
		}
		if len(offsets) == 1 {
			return
		}
	}
	t.Fatal("the replicas do not reach the same offset")
}

// run runs the program to its end and gives its exit status.
func run(t *testing.T, environment []string, args ...string) (output string, status int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c := exec.CommandContext(ctx, program, args...)
	c.Env = environment
	out, err := c.CombinedOutput()
	if _, exited := err.(*exec.ExitError); err != nil && !exited {
		t.Fatal(err)
	}
	return string(out), c.ProcessState.ExitCode()
}

func TestMistakes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "replica.toml")
	if err := os.WriteFile(file, []byte("cluster = 'a'\nmembres = 3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		says string
	}{
		{[]string{"reddis"}, "did you mean `replicate redis`?"},
		{[]string{"redis", "dmeo"}, "did you mean `replicate redis demo`?"},
		{[]string{"redis", "drill", "leader-kil"}, "did you mean `replicate redis drill leader-kill`?"},
		{[]string{"redis", "demo", "--replicas", "2"}, "choose 3 or 5"},
		{[]string{"redis", "demo"}, "apt install redis-server"}, // it is not on this PATH
		{[]string{"redis", "serve", "-c", file}, "membres"},
		{[]string{"redis", "status", "--dir", t.TempDir()}, "replicate redis demo"},
		{[]string{"redis", "config", "--id", "4"}, "1 to 3"},
	} {
		out, status := run(t, []string{"PATH=" + t.TempDir(), "TMPDIR=" + t.TempDir()}, c.args...)
		if status != cli.ExitCannotRun || !strings.Contains(out, c.says) {
			t.Errorf("%v: exit status %d, %s", c.args, status, out)
		}
	}
}

// The file that config prints is one that serve reads.
func TestPrintedConfiguration(t *testing.T) {
	out, status := run(t, nil, "redis", "config", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--id", "2")
	file := filepath.Join(t.TempDir(), "replica.toml")
	if err := os.WriteFile(file, []byte(out), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := cluster.ReadConfig(file)
	if err != nil || status != 0 {
		t.Fatalf("exit status %d, %v\n%s", status, err, out)
	}
	if m, err := c.Member(); err != nil || m.Clients != "10.0.0.2:6402" {
		t.Errorf("%+v, %v", m, err)
	}
}

// A demo that is stopped leaves no process and no file.
func TestDemoLeavesNothing(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	tmp := t.TempDir()
	c := exec.Command(program, "redis", "demo")
	c.Env = append(os.Environ(), "TMPDIR="+tmp)
	var out bytes.Buffer
	c.Stderr = &out
	stdout, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 1)
	if _, err := stdout.Read(b); err != nil { // it is ready
		t.Fatalf("%v: %s", err, out.String())
	}
	s, status := run(t, append(os.Environ(), "TMPDIR="+tmp), "redis", "status", "--digest")
	if status != 0 || strings.Count(s, "follower") != 2 {
		t.Errorf("status: exit status %d\n%s", status, s)
	}
	dirs, _ := filepath.Glob(filepath.Join(tmp, "replicate-redis-*"))
	if len(dirs) != 1 {
		t.Fatalf("directories: %v", dirs)
	}
	if _, f, err := cluster.Find("redis", dirs[0]); err != nil || len(f.Replicas) != 3 || !f.Replicas[0].Alive || f.Replicas[0].Client == "" {
		t.Errorf("cluster.json has %+v: %v", f, err)
	}
	if err := c.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = io.Copy(io.Discard, stdout) }()
	if err := c.Wait(); err != nil {
		t.Errorf("%v: %s", err, out.String())
	}
	if left, _ := filepath.Glob(filepath.Join(tmp, "*")); len(left) > 0 {
		t.Errorf("files left behind: %v", left)
	}
	if left, _ := exec.Command("pgrep", "-fa", dirs[0]).Output(); len(left) > 0 {
		t.Errorf("processes left behind: %s", left)
	}
}

// Leaders are killed and stopped under load, and nothing is lost or out of date.
func TestDrills(t *testing.T) {
	for _, application := range []string{"redis", "memcached", "kv"} {
		t.Run(application, func(t *testing.T) {
			switch application {
			case "redis":
				needs(t, "redis-server", "apt install redis-server")
			case "memcached":
				needs(t, "memcached", "apt install memcached")
			}
			for _, scenario := range []string{"leader-kill", "leader-stop"} {
				out, status := run(t, os.Environ(), application, "drill", scenario, "--runs", "3", "--clients", "4", "--pause", "2ms", "--json")
				if status != 0 || !strings.Contains(out, `"wrong_keys": null`) {
					t.Errorf("%s: exit status %d\n%s", scenario, status, out)
				}
			}
		})
	}
}

// With a journal, everything acknowledged is there after all replicas and their servers were
// killed.
func TestAllAreKilled(t *testing.T) {
	for _, a := range applications {
		t.Run(a.name, func(t *testing.T) {
			switch a.name {
			case "redis":
				needs(t, "redis-server", "apt install redis-server")
			case "memcached":
				needs(t, "memcached", "apt install memcached")
			}
			c, _ := start(t, cluster.Options{Application: a.name, Durability: "disk"})
			var addresses []string
			for _, m := range c.Members {
				addresses = append(addresses, m.Clients)
			}
			const keys = 20
			for round := range 2 {
				client, err := a.Dial(addresses, patience)
				if err != nil {
					t.Fatal(err)
				}
				for n := range keys {
					key := fmt.Sprint("key-", n)
					if value, err := client.Get(key); round > 0 && (err != nil || value != "0") {
						t.Fatalf("%s after all were killed: %q, %v", key, value, err)
					}
					if err := client.Set(key, fmt.Sprint(round)); err != nil {
						t.Fatal(err)
					}
				}
				client.Close()
				for _, m := range c.Members {
					c.Kill(m.ID)
				}
				for _, m := range c.Members {
					if err := c.Restart(m.ID); err != nil {
						t.Fatal(err)
					}
				}
				ready(t, c)
				equal(t, c)
			}
		})
	}
}
