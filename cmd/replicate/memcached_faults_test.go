//go:build long

package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// expect sends a pipeline, and compares the answers.
func (c *cacheConn) expect(t *testing.T, pipeline string, want ...string) {
	t.Helper()
	got, err := c.exchange(pipeline, nil)
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("%.200q: %v, %s", pipeline, err, cacheDifference(got, want))
	}
}

// Commands that keep an item's expiry keep it exactly, on all replicas, while the servers' clocks
// advance.
func TestMemcachedExpiryStays(t *testing.T) {
	c, s := startMemcached(t, 0)
	conn := dialCache(t, "tcp", c.Members[s.Leader-1].Clients)
	conn.expect(t, "set rate 0 3600 1\r\n0\r\n", "STORED\r\n")
	want := cacheExpiries(t, cacheSocket(c, s.Leader))["rate"]
	rounds := 0
	for began := time.Now(); rounds < 20 || time.Since(began) < 2*time.Second; rounds++ {
		conn.expect(t, "incr rate 2 noreply\r\nma rate MD q\r\nappend rate 0 0 1 noreply\r\n \r\nms rate 1 MP T5 q\r\n0\r\n")
	}
	conn.expect(t, "incr rate 0\r\n", fmt.Sprint(rounds, "\r\n"))
	equal(t, c)
	for _, m := range c.Members {
		if got := cacheExpiries(t, cacheSocket(c, m.ID))["rate"]; got != want || got <= 0 {
			t.Errorf("replica %d: the item expires at %d, not %d", m.ID, got, want)
		}
	}
}

// An item that only the leader has evicted is deleted on the other replicas too.
func TestMemcachedDeletesEvictedItem(t *testing.T) {
	c, s := startMemcached(t, 0)
	conn := dialCache(t, "tcp", c.Members[s.Leader-1].Clients)
	conn.expect(t, "ms a 1\r\n1\r\nms b 1\r\n2\r\n", "HD\r\n", "HD\r\n")
	dialCache(t, "unix", cacheSocket(c, s.Leader)).expect(t, "md a\r\nmd b\r\n", "HD\r\n", "HD\r\n")
	conn.expect(t, "delete a\r\nmd b\r\n", "NOT_FOUND\r\n", "NF\r\n")
	equal(t, c)
}

// If the leader's server has no memory for a value, the set fails, and no replica keeps an old one.
func TestMemcachedOutOfMemory(t *testing.T) {
	c, s := startMemcached(t, 2)
	conn, large := dialCache(t, "tcp", c.Members[s.Leader-1].Clients), strings.Repeat("x", 1_040_000)
	set := fmt.Sprintf("set page 0 0 %d\r\n%s\r\n", len(large), large)
	conn.expect(t, "set small 0 0 1\r\n1\r\n"+set, "STORED\r\n", "STORED\r\n")
	// The server cannot evict an item that it is sending, and has no room for a second one.
	reader := dialCache(t, "unix", cacheSocket(c, s.Leader))
	fmt.Fprint(reader, "get page\r\n")
	if line, err := reader.in.ReadString('\n'); !strings.HasPrefix(line, "VALUE page") {
		t.Fatal(line, err)
	}
	got, err := conn.exchange(set, nil)
	if len(got) != 1 || !strings.HasPrefix(strings.ToLower(got[0]), "server_error out of memory") {
		t.Fatalf("%q, %v", got, err)
	}
	conn.expect(t, "get page small\r\n", "VALUE small 0 1\r\n1\r\n", "END\r\n")
	equal(t, c)
}

// The leader passes a large answer on in pieces, whether it belongs to one command or to many.
func TestMemcachedLargeAnswers(t *testing.T) {
	const size, times = 1_000_000, 100
	c, s := startMemcached(t, 0)
	conn := dialCache(t, "tcp", c.Members[s.Leader-1].Clients)
	conn.expect(t, fmt.Sprintf("set k 0 0 %d\r\n%s\r\n", size, strings.Repeat("x", size)), "STORED\r\n")
	before := cachePeakMemory(t, c.PID(s.Leader))
	fmt.Fprint(conn, "get"+strings.Repeat(" k", times)+"\r\n"+strings.Repeat("mg k v\r\n", times))
	answers := times*(len("VALUE k 0 1000000\r\n")+len("VA 1000000\r\n")+2*(size+2)) + len("END\r\n")
	if _, err := conn.in.Discard(answers); err != nil {
		t.Fatal(err)
	}
	conn.expect(t, "get"+strings.Repeat(" user:profile:00000000000000000001", 20_000)+"\r\n", "END\r\n")
	if grown := cachePeakMemory(t, c.PID(s.Leader)) - before; grown > size*times*3/4 {
		t.Errorf("answers of %d MB took %d MB in the leader", answers>>20, grown>>20)
	}
}

// cachePeakMemory is the most memory that a process has had, in bytes. Only Linux tells.
func cachePeakMemory(t *testing.T, pid int) (peak int) {
	if runtime.GOOS != "linux" {
		return 0
	}
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	if _, err := fmt.Sscan(rest, &peak); err != nil {
		t.Fatal(err)
	}
	return peak << 10
}

// An answer does not wait for the rest of a later command.
func TestMemcachedAnswersBeforeIncompleteCommand(t *testing.T) {
	c, _ := startMemcached(t, 0)
	conn := dialCache(t, "tcp", c.Members[0].Clients)
	fmt.Fprint(conn, "get a\r\nset a 0 0 2\r\nx")
	if line, err := conn.in.ReadString('\n'); line != "END\r\n" {
		t.Fatal(line, err)
	}
	conn.expect(t, "y\r\n", "STORED\r\n")
}

func TestMemcachedRefusesBinaryProtocol(t *testing.T) {
	c, _ := startMemcached(t, 0)
	for _, m := range c.Members {
		const opcode, opaque, body = 0x01, 0xcafe, 8 + 1 + 500_000 // a set
		request := make([]byte, 24+body)
		request[0], request[1], request[3], request[4] = 0x80, opcode, 1, 8
		binary.BigEndian.PutUint32(request[8:], body)
		binary.BigEndian.PutUint32(request[12:], opaque)
		conn := dialCache(t, "tcp", m.Clients)
		go func() { _, _ = conn.Write(request) }()
		answer, err := io.ReadAll(conn)
		if len(answer) < 24 {
			t.Fatalf("replica %d: %q, %v", m.ID, answer, err)
		}
		text := string(answer[24:])
		want := fmt.Sprintf("81%02x000000000083%08x%08x%016x", opcode, len(text), opaque, 0)
		if fmt.Sprintf("%x", answer[:24]) != want || !strings.Contains(text, "binary protocol is not supported") {
			t.Errorf("replica %d: %q", m.ID, answer)
		}
	}
}

// Replicas that have evicted different items are no fault. Different values of the same keys are.
func TestMemcachedDigestAfterEviction(t *testing.T) {
	c, s := startMemcached(t, 0)
	dialCache(t, "tcp", c.Members[s.Leader-1].Clients).expect(t, "ms a 1\r\n1\r\nms b 1\r\n2\r\n", "HD\r\n", "HD\r\n")
	equal(t, c)
	status := func(want string, wantStatus int) {
		t.Helper()
		out, status := run(t, nil, "memcached", "status", "--dir", c.Dir(), "--digest")
		if status != wantStatus || !strings.Contains(out, want) {
			t.Errorf("status %d, want %d and %q:\n%s", status, wantStatus, want, out)
		}
	}
	dialCache(t, "unix", cacheSocket(c, 1)).expect(t, "md a\r\n", "HD\r\n")
	status("replicas 1 and 2 hold different keys", 0)
	dialCache(t, "unix", cacheSocket(c, 3)).expect(t, "ms b 1\r\n3\r\n", "HD\r\n")
	status("replicas 2 and 3 have different data", 3)
}
