//go:build long

package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"

	"github.com/bradfitz/gomemcache/memcache"
)

func startMemcached(t *testing.T, memory int) (*cluster.Cluster, cluster.Survey) {
	t.Helper()
	needs(t, "memcached", "apt install memcached")
	return start(t, cluster.Options{Application: "memcached", Memcached: cluster.Cache{Memory: memory}})
}

// talk sends commands and compares all answers. In what is wanted, # stands for any number.
func talk(t *testing.T, address, commands, want string) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience))
	lines := func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") }
	if _, err := io.WriteString(conn, lines(commands+"quit\n")); err != nil {
		t.Fatal(err)
	}
	all, err := io.ReadAll(conn)
	if err != nil {
		t.Fatal(err)
	}
	got, wanted := strings.Split(string(all), "\r\n"), strings.Split(want, "\n")
	for i := range max(len(got), len(wanted)) {
		if i >= len(got) || i >= len(wanted) || !matches(got[i], wanted[i]) {
			t.Fatalf("answers to\n%s\n%s\nwant\n%s", commands, all, want)
		}
	}
}

func matches(got, want string) bool {
	g, w := strings.Fields(got), strings.Fields(want)
	if len(g) != len(w) {
		return false
	}
	for i := range g {
		prefix, any := strings.CutSuffix(w[i], "#")
		rest, ok := strings.CutPrefix(g[i], prefix)
		if _, err := strconv.ParseUint(rest, 10, 64); any && (!ok || err != nil) || !any && g[i] != w[i] {
			return false
		}
	}
	return true
}

func TestMemcachedCommands(t *testing.T) {
	c, s := startMemcached(t, 0)
	for i, m := range c.Members {
		for _, one := range []struct{ commands, want string }{
			{"set a 5 0 5\nhello\nget a b\n", "STORED\nVALUE a 5 5\nhello\nEND\n"},
			{"add a 0 0 1\nx\nadd b 0 0 1\nx\nreplace b 0 0 1\ny\nreplace c 0 0 1\ny\n", "NOT_STORED\nSTORED\nSTORED\nNOT_STORED\n"},
			{"append a 0 0 1\n!\nprepend a 0 0 1\n>\nget a\nappend c 0 0 1\nx\n", "STORED\nSTORED\nVALUE a 5 7\n>hello!\nEND\nNOT_STORED\n"},
			{"set n 0 0 2\n10\nincr n 5\ndecr n 20\nincr a 1\nincr c 1\n", "STORED\n15\n0\nCLIENT_ERROR cannot increment or decrement non-numeric value\nNOT_FOUND\n"},
			{"gets a\ncas a 0 0 1 1\nx\ncas c 0 0 1 1\nx\n", "VALUE a 5 7 #\n>hello!\nEND\nEXISTS\nNOT_FOUND\n"},
			{"touch a 100\ntouch c 100\ngat 0 a\nset e 0 -1 1\nx\nget e\n", "TOUCHED\nNOT_FOUND\nVALUE a 5 7\n>hello!\nEND\nSTORED\nEND\n"},
			{"set q 0 0 1 noreply\nx\ndelete q noreply\ndelete q\ndelete a\n", "NOT_FOUND\nDELETED\n"},
			{"set a 0 0 3\nlonger\nget a\n", "CLIENT_ERROR bad data chunk\nERROR\nEND\n"},
			{"set a 0 0 2000000\n" + strings.Repeat("x", 2000000) + "\nget a\n", "SERVER_ERROR object too large for cache\nEND\n"},
			{"ms m 3 c T90 F7 Oid\nabc\nmg m v t f k s\nmg none v\nmg none v q\nmn\n", "HD c# Oid\nVA 3 t# f7 km s3\nabc\nEN\nMN\n"},
			{"ms m 1 ME\nx\nms m 1 MA\nd\nmg m v\nms m 1 C5\nx\nmd m q\nmd m\n", "NS\nHD\nVA 4\nabcd\nEX\nNF\n"},
			{"ma k\nma k N0 J5 v\nma k D3 v\nma k MD D1\nmg k v T60 t\n", "NF\nVA 1\n5\nVA 1\n8\nHD\nVA 1 t#\n7\n"},
			{"mg k v N30\nlru_crawler enable\nnothing\n", "CLIENT_ERROR the flag N is not replicated\nCLIENT_ERROR lru_crawler would concern one replica only\nERROR\n"},
			{"flush_all\nget k b n\n", "OK\nEND\n"},
		} {
			talk(t, m.Clients, one.commands, one.want)
		}
		talk(t, m.Clients, fmt.Sprintf("set kept-%d 0 0 1\nx\n", i), "STORED\n")
		if i < 2 {
			talk(t, m.Clients, fmt.Sprintf("delete kept-%d\n", i), "DELETED\n")
		}
	}
	equal(t, c)
	c.Kill(s.Leader)
	if err := c.Restart(s.Leader); err != nil {
		t.Fatal(err)
	}
	ready(t, c)
	talk(t, c.Members[0].Clients, "get kept-0 kept-1 kept-2\n", "VALUE kept-2 0 1\nx\nEND\n")
	equal(t, c)
}

// An id that a client got from one leader never matches an item of the next.
func TestMemcachedIDsAfterAChange(t *testing.T) {
	c, s := startMemcached(t, 0)
	connect := func() *memcache.Client {
		m := memcache.New(c.Members[s.Leader%3].Clients)
		m.Timeout = patience
		return m
	}
	m := connect()
	if err := m.Set(&memcache.Item{Key: "a", Value: []byte("old")}); err != nil {
		t.Fatal(err)
	}
	item, err := m.Get("a")
	if err != nil {
		t.Fatal(err)
	}
	item.Value = []byte("swapped")
	if err := m.CompareAndSwap(item); err != nil {
		t.Fatalf("with the leader that it came from: %v", err)
	}
	if item, err = m.Get("a"); err != nil {
		t.Fatal(err)
	}
	c.Kill(s.Leader)
	for until := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		item.Value = []byte("lost")
		if err = connect().CompareAndSwap(item); errors.Is(err, memcache.ErrCASConflict) || time.Now().After(until) {
			break
		}
		if err == nil {
			t.Fatal("an id of an earlier leader matches")
		}
	}
	if item, err := connect().Get("a"); err != nil || string(item.Value) != "swapped" {
		t.Errorf("%+v, %v", item, err)
	}
}

// Replicas evict for themselves. A get returns the latest value or nothing, also after a change of
// leader.
func TestMemcachedEvicts(t *testing.T) {
	c, s := startMemcached(t, 2)
	conn, err := net.Dial("tcp", c.Members[s.Leader-1].Clients)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience))
	in, value := bufio.NewReader(conn), strings.Repeat("x", 20_000)
	const keys = 100
	for n := range 3 * keys {
		fmt.Fprintf(conn, "set %d 0 0 %d\r\n%03d%s\r\n", n%keys, len(value)+3, n, value)
		if answer, err := in.ReadString('\n'); err != nil || answer != "STORED\r\n" {
			t.Fatalf("%q, %v", answer, err)
		}
	}
	c.Kill(s.Leader)
	m := memcache.New(c.Members[s.Leader%3].Clients)
	m.Timeout = patience
	there := 0
	for n := range keys {
		item, err := m.Get(strconv.Itoa(n))
		for until := time.Now().Add(patience); err != nil && err != memcache.ErrCacheMiss && time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
			item, err = m.Get(strconv.Itoa(n))
		}
		if err == nil {
			there++
			if string(item.Value[:3]) != fmt.Sprint(2*keys+n) {
				t.Fatalf("key %d has the value %s", n, item.Value[:3])
			}
		}
	}
	if there == 0 || there == keys {
		t.Errorf("%d of %d items are there: nothing was tested", there, keys)
	}
}
