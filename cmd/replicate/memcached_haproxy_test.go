//go:build long

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/memcached"
	"exchange/internal/testprogram"
)

// startCacheProxy runs the recipe of cmd/replicate/memcached.md, with nothing but the addresses
// changed.
func startCacheProxy(t *testing.T, c *cluster.Cluster) (address string) {
	t.Helper()
	page, err := os.ReadFile("memcached.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipe, _ := strings.Cut(string(page), "```haproxy\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address = free.Addr().String()
	free.Close()
	changes := []string{"127.0.0.1:11211", address}
	for i, m := range cluster.MembersAt([]string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, 6400) {
		changes = append(changes, m.Clients, c.Members[i].Clients)
	}
	recipe = strings.NewReplacer(changes...).Replace(recipe)
	if !strings.Contains(recipe, address) || strings.Count(recipe, " 127.0.0.1:") != 4 || strings.Contains(recipe, "10.0.") {
		t.Fatalf("the recipe has other addresses than this test expects:\n%s", recipe)
	}
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(file, []byte(recipe), 0o600); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	proxy := testprogram.Command(context.Background(), "haproxy", "-f", file)
	proxy.Stdout, proxy.Stderr = &log, &log
	if err := proxy.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = proxy.Process.Kill()
		_ = proxy.Wait()
		if t.Failed() {
			t.Log(log.String())
		}
	})
	return address
}

// cacheEventually repeats something until it succeeds.
func cacheEventually(t *testing.T, try func() error) {
	t.Helper()
	for until := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		if err := try(); err == nil {
			return
		} else if time.Now().After(until) {
			t.Fatal(err)
		}
	}
}

// writeCacheKeys sets the keys 0, 1, … until the test ends, and counts those that were
// acknowledged. After an error it connects again.
func writeCacheKeys(t *testing.T, address string) *atomic.Int64 {
	written := new(atomic.Int64)
	go func() {
		for ; t.Context().Err() == nil; time.Sleep(10 * time.Millisecond) {
			client, err := memcached.Dial(address, 2*patience) // only HAProxy ends a wait
			if err != nil {
				continue
			}
			for t.Context().Err() == nil && client.Set(fmt.Sprint(written.Load()), "x") == nil {
				written.Add(1)
				time.Sleep(2 * time.Millisecond)
			}
			client.Close()
		}
	}()
	return written
}

// A client that knows only HAProxy's address continues when leaders are killed or stopped, and
// loses nothing.
func TestMemcachedBehindHAProxy(t *testing.T) {
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin") // where Debian has it
	needs(t, "haproxy", "apt install haproxy")
	c, s := startMemcached(t, 0)
	address := startCacheProxy(t, c)
	written := writeCacheKeys(t, address)
	// Of so many connections in a row, some would reach the failed replica if HAProxy used it.
	served := func(target int64) func() error {
		return func() error {
			for range 3 * len(c.Members) {
				client, err := memcached.Dial(address, time.Second)
				if err == nil {
					err = client.Set("probe", "x")
					client.Close()
				}
				if err != nil {
					return err
				}
			}
			if n := written.Load(); n < target {
				return fmt.Errorf("the writer stalls at key %d", n)
			}
			return nil
		}
	}
	cacheEventually(t, served(20))
	for range 3 {
		c.Kill(s.Leader)
		cacheEventually(t, served(written.Load()+20))
		if err := c.Restart(s.Leader); err != nil {
			t.Fatal(err)
		}
		s = ready(t, c)
	}
	if _, err := c.Pause(s.Leader); err != nil {
		t.Fatal(err)
	}
	cacheEventually(t, served(written.Load()+20))
	if err := c.Resume(s.Leader); err != nil {
		t.Fatal(err)
	}
	ready(t, c)
	var gets strings.Builder
	keys := int(written.Load())
	for n := range keys {
		fmt.Fprintf(&gets, "mg %d s\r\n", n)
	}
	var answers []string
	cacheEventually(t, func() (err error) {
		answers, err = dialCache(t, "tcp", address).exchange(gets.String(), nil)
		return err
	})
	if found := strings.Count(strings.Join(answers, ""), "HD s1\r\n"); found != keys {
		t.Errorf("%d of %d acknowledged keys are there", found, keys)
	}
}
