//go:build long

package main

import (
	"syscall"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/kv"
)

// A frozen leader closes no connection, so its own clients must leave by themselves.
func TestAClientOfTheStoreLeavesAFrozenLeader(t *testing.T) {
	c, s := start(t, cluster.Options{Application: "kv", Provider: "tcp"})
	client := openClient(t, c, s.Leader-1)
	if err := client.Put(kv.Key("a"), []byte("before")); err != nil {
		t.Fatal(err)
	}
	pid := c.PID(s.Leader)
	_ = syscall.Kill(pid, syscall.SIGSTOP)
	defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }()
	probe := cluster.Config{Members: c.Members[s.Leader-1 : s.Leader]}
	for probe.Ask(false).Replicas[0].Error == "" { // the signal takes a moment
		time.Sleep(time.Millisecond)
	}
	if err := client.Put(kv.Key("a"), []byte("after")); err != nil {
		t.Fatal(err)
	}
	if value, _, err := client.Get(kv.Key("a")); err != nil || string(value) != "after" {
		t.Errorf("the value is %q: %v", value, err)
	}
}
