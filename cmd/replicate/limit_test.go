//go:build long

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/node"
	"exchange/kv"
)

// askOnce connects, sends a request and reads a line. The connection stays open.
func askOnce(t *testing.T, address, request string) (net.Conn, string) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(patience))
	_, _ = io.WriteString(conn, request) // a refused one may be closed already
	line, _ := bufio.NewReader(conn).ReadString('\n')
	return conn, line
}

// More clients than memcached takes by itself are served. Beyond max_clients they get the reason,
// at the leader and through a follower, until another one leaves.
func TestTooManyClients(t *testing.T) {
	for _, a := range []struct{ name, server, request, answer, refusal string }{
		{"redis", "redis-server", "PING\r\n", "+PONG", "-ERR "},
		{"memcached", "memcached", "get k\r\n", "END", "SERVER_ERROR "},
	} {
		t.Run(a.name, func(t *testing.T) {
			needs(t, a.server, "apt install "+a.server)
			limit := node.Redis.ClientLimit(&cluster.Config{MaxClients: 1100})
			most, why := limit.Room() // fewer where this user may not open as many files
			refusal := a.refusal + why
			c, s := start(t, cluster.Options{Application: a.name, MaxClients: limit.Most, Heartbeat: 100 * time.Millisecond})
			leader, follower := c.Members[s.Leader-1].Clients, c.Members[s.Leader%3].Clients
			var last net.Conn
			for n := range most {
				var line string
				last, line = askOnce(t, leader, a.request)
				if !strings.HasPrefix(line, a.answer) {
					t.Fatalf("client %d got %q", n+1, line)
				}
			}
			for _, address := range []string{leader, follower} {
				if _, line := askOnce(t, address, ""); line != refusal+"\r\n" {
					t.Errorf("one more client at %s got %q, want %q", address, line, refusal)
				}
			}
			last.Close()
			for until := time.Now().Add(patience); ; time.Sleep(time.Millisecond) {
				conn, line := askOnce(t, leader, a.request)
				conn.Close()
				if strings.HasPrefix(line, a.answer) {
					break
				}
				if time.Now().After(until) {
					t.Fatalf("a client has left, and the next one gets %q", line)
				}
			}
		})
	}
}

func TestTooManyClientsOfTheStore(t *testing.T) {
	const most = 8
	c, s := start(t, cluster.Options{Application: "kv", MaxClients: most, Heartbeat: 100 * time.Millisecond})
	_, described, err := cluster.Find("kv", c.Dir())
	if err != nil {
		t.Fatal(err)
	}
	files := func() int {
		all, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", described.Replicas[s.Leader-1].PID))
		return len(all)
	}
	before := files()
	var client *kv.Client
	for range most {
		client = openClient(t, c, s.Leader-1)
	}
	counted := node.Store.ClientLimit(new(cluster.Config)).Files
	if each := (files() - before) / most; each > counted {
		t.Errorf("a client takes %d files, and the limit counts with %d", each, counted)
	}
	_, err = kv.Open([]string{c.Members[s.Leader-1].Clients}, kv.Options{Timeout: patience})
	if !errors.Is(err, kv.ErrRefused) || !strings.Contains(err.Error(), "max_clients is 8") {
		t.Errorf("one more client: %v", err)
	}
	if err := client.Put(kv.Key("k"), nil); err != nil {
		t.Error(err)
	}
}
