//go:build long

package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/replicate/cluster"
	"exchange/internal/testprogram"
)

// A demo that is stopped leaves no process and no file.
func TestDemoLeavesNothing(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	tmp := t.TempDir()
	c := testprogram.Command(t.Context(), program, "redis", "demo")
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

// A cluster removes its own files from its directory, and no others.
func TestFilesOfOthersStay(t *testing.T) {
	dir := t.TempDir()
	c, _ := start(t, cluster.Options{Application: "kv", Dir: dir, Provider: "tcp"})
	if err := os.WriteFile(filepath.Join(dir, "notes"), []byte("somebody's"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.Stop()
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != "notes" {
		t.Errorf("%v, %v", left, err)
	}
}
