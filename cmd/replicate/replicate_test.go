package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"exchange/internal/cli"
	"exchange/internal/replicate/cluster"
	"exchange/internal/testnet"
	"exchange/internal/testprogram"
)

// The tests here run the program itself, with real servers behind it. Those that start replicas
// have the build tag long, except TestStore.
var program string

func TestMain(m *testing.M) { testprogram.Main(m, "replicate", &program) }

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
	testnet.Until(t, func() bool {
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
		return len(offsets) == 1
	}, "the replicas do not reach the same offset")
}

// run runs the program to its end and gives its exit status.
func run(t *testing.T, environment []string, args ...string) (output string, status int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c := testprogram.Command(ctx, program, args...)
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

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The file that config prints is one that serve reads. It serves no other host until it is edited.
func TestPrintedConfiguration(t *testing.T) {
	out, err := testprogram.Command(t.Context(), program, "redis", "config", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--id", "2").Output()
	must(t, err)
	file := filepath.Join(t.TempDir(), "replica.toml")
	must(t, os.WriteFile(file, out, 0o600))
	c, err := cluster.ReadConfig(file)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if len(c.Secret) < 20 || !c.ReplicationTLS || c.Durability != "disk" || c.Journal != "/var/lib/replicate/journal-2" {
		t.Errorf("secret %q, TLS %t, durability %q, journal %q", c.Secret, c.ReplicationTLS, c.Durability, c.Journal)
	}
	if said, status := run(t, nil, "redis", "serve", "-c", file); status != cli.ExitCannotRun || !strings.Contains(said, "set password") {
		t.Errorf("serve without a password: exit status %d, %s", status, said)
	}
	if m, err := c.Member(); err != nil || m.Clients != "10.0.0.2:6402" {
		t.Errorf("%+v, %v", m, err)
	}
}
