//go:build long

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
)

// numbered repeats a text for the numbers from one up to before another. # stands for the number.
func numbered(text string, from, to int) string {
	var all strings.Builder
	for n := from; n < to; n++ {
		all.WriteString(strings.ReplaceAll(text, "#", fmt.Sprint(n)))
	}
	return all.String()
}

// cacheEntries returns the length of the log, as soon as all replicas report the same.
func cacheEntries(t *testing.T, c *cluster.Cluster) (entries uint64) {
	t.Helper()
	cacheEventually(t, func() error {
		for i, r := range c.Ask(false).Replicas {
			if r.Error != "" || i > 0 && r.Replica.Applied != entries {
				return fmt.Errorf("replica %d is not at entry %d: %+v", r.ID, entries, r.Replica)
			}
			entries = r.Replica.Applied
		}
		return nil
	})
	return entries
}

// compareAtOnce sends a pipeline to both servers, with no read between its commands.
func (p *cachePair) compareAtOnce(t *testing.T, pipeline string, keys []string) {
	t.Helper()
	want, err := p.sides[0].exchange(pipeline, keys)
	if err != nil {
		t.Fatal(err)
	}
	got, err := p.sides[1].exchange(pipeline, keys)
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("%.200q: %v, %s", pipeline, err, cacheDifference(got, want))
	}
}

// 640 pipelined writes make at most 40 entries, and get the answers of a plain memcached.
func TestMemcachedPipelineSharesEntries(t *testing.T) {
	const writes, mostEntries = 640, 40
	c, s := startMemcached(t, 0)
	plain := startPlainMemcached(t, 64)
	for _, m := range []cluster.Member{c.Members[s.Leader-1], c.Members[s.Leader%3]} {
		p := cachePair{sides: [2]*cacheConn{dialCache(t, "unix", plain), dialCache(t, "tcp", m.Clients)}}
		for _, command := range []string{
			"set key-# 0 0 32\r\n0123456789abcdef0123456789abcdef\r\n",
			"set same # 0 1\r\nx\r\n",
			"set key-# # 3600 1 noreply\r\n7\r\n",
			"incr key-# #\r\n",
			"touch key-# 0\r\n",
			"delete key-#\r\n",
			"add key-# 0 0 1\r\n1\r\n",
			"ms key-# 1 c k O#\r\n2\r\n",
			"ms key-# 1 F# q\r\n3\r\nmn\r\n",
			"set key-# 0 0 1\r\n4\r\nset key-# 0 0 1\r\nlong\r\n",
		} {
			before := cacheEntries(t, c)
			p.compareAtOnce(t, numbered(command, 0, writes), nil)
			entries := cacheEntries(t, c) - before
			t.Logf("replica %d: %d entries for %q", m.ID, entries, command)
			if entries > mostEntries {
				t.Errorf("replica %d: %d times %q made %d entries", m.ID, writes, command, entries)
			}
			p.compareAtOnce(t, "get same"+numbered(" key-#", 0, writes)+"\r\n", nil)
		}
	}
	equal(t, c)
}

// Each command of a pipeline sees the commands before it, and none after it.
func TestMemcachedPipelineKeepsOrder(t *testing.T) {
	c, s := startMemcached(t, 256)
	plain, began := startPlainMemcached(t, 256), time.Now().Unix()
	p := cachePair{sides: [2]*cacheConn{dialCache(t, "unix", plain), dialCache(t, "tcp", c.Members[s.Leader-1].Clients)}}
	block := func(size int) string { return fmt.Sprintf("%d\r\n%s\r\n", size, strings.Repeat("x", size)) }
	for _, pipeline := range []string{
		numbered("set a # 0 1\r\n1\r\nset b # 0 1 noreply\r\n2\r\nget a b\r\nmg a f\r\n", 0, 50),
		numbered("delete a\r\nadd a # 0 1\r\n1\r\nadd a 0 0 1\r\n2\r\nreplace a # 0 1\r\n3\r\nincr a #\r\n", 0, 50),
		"set a 0 0 1\r\n1\r\nflush_all\r\nset b 0 0 1\r\n2\r\nget a b\r\n",
		"set a 0 0 1\r\n1\r\nset b 0 0 1\r\n2\r\nset a 0 0 " + block(2_000_000) + "add a 0 0 1\r\n3\r\nget a b\r\n",
		// These short requests make more commands than one proposal or one entry holds.
		numbered("set large-# 0 0 "+block(100_000), 0, 20) + numbered("append large-# 0 0 1\r\n!\r\n", 0, 20),
	} {
		p.compareAtOnce(t, pipeline, nil)
	}
	g := newCacheCommands(*cacheSeed, 0, began)
	for range 20 {
		var pipeline strings.Builder
		for range 200 {
			pipeline.WriteString(g.storage())
		}
		p.compareAtOnce(t, pipeline.String(), g.keys)
	}
	equal(t, c)
	if got, want := cacheContents(t, cacheSocket(c, s.Leader), began), cacheContents(t, plain, began); !slices.Equal(got, want) {
		t.Error(cacheDifference(got, want))
	}
}

// The id in the answer to a set is that of its own item, not that of a later set in the pipeline.
func TestMemcachedPipelineGivesEachSetItsID(t *testing.T) {
	c, s := startMemcached(t, 0)
	conn := dialCache(t, "tcp", c.Members[s.Leader-1].Clients)
	fmt.Fprint(conn, "ms a 1 c\r\n1\r\nms a 1 q\r\n2\r\n")
	var id uint64
	if _, err := fmt.Fscanf(conn.in, "HD c%d\n", &id); err != nil {
		t.Fatal(err)
	}
	conn.expect(t, fmt.Sprintf("cas a 0 0 1 %d\r\n3\r\n", id), "EXISTS\r\n")
}

// Writes do not wait for the rest of a later command, and a connection's end does not drop them.
func TestMemcachedPipelineEnds(t *testing.T) {
	c, s := startMemcached(t, 0)
	address := c.Members[s.Leader-1].Clients
	reader := dialCache(t, "tcp", address)
	for n, end := range []string{"", "se", "set b 0 0 2\r\nx", "quit\r\n", strings.Repeat("x", 20_000)} {
		conn := dialCache(t, "tcp", address)
		fmt.Fprintf(conn, "set loud-%d 0 0 1\r\n1\r\n%s", n, end)
		if line, err := conn.in.ReadString('\n'); line != "STORED\r\n" {
			t.Fatalf("before %.20q: %q, %v", end, line, err)
		}
		for _, closes := range []bool{false, true} {
			conn, key := dialCache(t, "tcp", address), fmt.Sprintf("quiet-%d-%v", n, closes)
			fmt.Fprintf(conn, "set %s 0 0 1 noreply\r\n1\r\n%s", key, end)
			if closes {
				conn.Close()
			}
			cacheEventually(t, func() error {
				if got, err := reader.exchange("mg "+key+"\r\n", nil); !slices.Equal(got, []string{"HD\r\n"}) {
					return fmt.Errorf("before %.20q: %q, %v", end, got, err)
				}
				return nil
			})
		}
	}
}

// A set for which the leader's server has no memory fails alone, and does not remove the item of a
// later set.
func TestMemcachedPipelineWithRefusals(t *testing.T) {
	c, s := startMemcached(t, 2)
	conn, block := dialCache(t, "tcp", c.Members[s.Leader-1].Clients), "5000\r\n"+strings.Repeat("x", 5000)+"\r\n"
	conn.expect(t, "set a 0 0 1 noreply\r\n1\r\n"+numbered("ms full-# "+block, 0, 500), slices.Repeat([]string{"HD\r\n"}, 500)...)
	// The server cannot evict the items that it is sending, and has no room for more of their size.
	reader := dialCache(t, "unix", cacheSocket(c, s.Leader))
	fmt.Fprint(reader, "get"+strings.Repeat(numbered(" full-#", 0, 500), 3)+"\r\n")
	if line, err := reader.in.ReadString('\n'); !strings.HasPrefix(line, "VALUE full") {
		t.Fatal(line, err)
	}
	pipeline := "set 0 0 0 1\r\n1\r\n" + numbered("set # 0 0 "+block, 0, 2) +
		"set 1 0 0 1\r\n2\r\nset a 0 0 1\r\n3\r\nget 0 1 a\r\n"
	got, err := conn.exchange(pipeline, nil)
	for i := range got {
		got[i], _, _ = strings.Cut(strings.ToUpper(got[i]), " OUT OF MEMORY")
	}
	want := []string{
		"STORED\r\n", "SERVER_ERROR", "SERVER_ERROR", "STORED\r\n", "STORED\r\n",
		"VALUE 1 0 1\r\n2\r\n", "VALUE A 0 1\r\n3\r\n", "END\r\n",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("%.40q, %v", got, err)
	}
	for _, m := range c.Members {
		server := dialCache(t, "unix", cacheSocket(c, m.ID))
		cacheEventually(t, func() error {
			if got, err := server.exchange("mg 0\r\nmg 1 s\r\n", nil); !slices.Equal(got, []string{"EN\r\n", "HD s1\r\n"}) {
				return fmt.Errorf("replica %d: %q, %v", m.ID, got, err)
			}
			return nil
		})
	}
}

// Pipelines that change the same keys in different orders lose no change, and do not block each
// other. Neither does a client that has changed those keys and does not read its answers.
func TestMemcachedPipelinesShareKeys(t *testing.T) {
	const clients, rounds, keys = 4, 20, 40
	c, s := startMemcached(t, 0)
	address := c.Members[s.Leader-1].Clients
	conn := dialCache(t, "tcp", address)
	conn.expect(t, numbered("set n-# 0 0 1 noreply\r\n0\r\n", 0, keys)+"ms large 200000 q\r\n"+strings.Repeat("x", 200_000)+"\r\n")
	fmt.Fprint(dialCache(t, "tcp", address), strings.Repeat("mg large v T0\r\nincr n-0 0\r\nset shared-0 0 0 1\r\nx\r\n", 200))
	var running sync.WaitGroup
	for n := range clients {
		conn, from := dialCache(t, "tcp", address), n*keys/clients
		command := "incr n-# 1 noreply\r\nset shared-# 0 0 1 noreply\r\nx\r\n"
		running.Go(func() {
			for range rounds {
				if got, err := conn.exchange(numbered(command, from, keys)+numbered(command, 0, from), nil); err != nil || len(got) > 0 {
					t.Errorf("%q, %v", got, err)
					return
				}
			}
		})
	}
	running.Wait()
	conn.expect(t, numbered("incr n-# 0\r\n", 0, keys), slices.Repeat([]string{fmt.Sprint(clients*rounds, "\r\n")}, keys)...)
}

// If the leader dies in the middle of a pipeline, the first commands have taken effect once, among
// them all that were answered, and the others not at all.
func TestMemcachedPipelineLosesLeader(t *testing.T) {
	const keys, answersBeforeKill = 100, 2000
	c, s := startMemcached(t, 0)
	for range 3 {
		conn := dialCache(t, "tcp", c.Members[s.Leader%3].Clients)
		conn.expect(t, numbered("set n-# 0 0 1 noreply\r\n0\r\n", 0, keys))
		go func() {
			pipeline := numbered("incr n-# 1\r\n", 0, keys)
			for err := error(nil); err == nil; {
				_, err = io.WriteString(conn, pipeline)
			}
		}()
		answered := 0
		for line, err := conn.in.ReadString('\n'); err == nil; line, err = conn.in.ReadString('\n') {
			if line != fmt.Sprint(answered/keys+1, "\r\n") {
				t.Fatalf("answer %d is %q", answered, line)
			}
			answered++
			if answered == answersBeforeKill {
				c.Kill(s.Leader)
			}
		}
		conn.Close()
		if answered < answersBeforeKill {
			t.Fatalf("the connection ended after %d answers", answered)
		}
		if err := c.Restart(s.Leader); err != nil {
			t.Fatal(err)
		}
		s = ready(t, c)
		got, err := dialCache(t, "tcp", c.Members[s.Leader-1].Clients).exchange(numbered("incr n-# 0\r\n", 0, keys), nil)
		if err != nil {
			t.Fatal(err)
		}
		counts, executed := make([]int, keys), 0
		for i, line := range got {
			_, _ = fmt.Sscan(line, &counts[i])
			executed += counts[i]
		}
		for i, count := range counts {
			if executed < answered || count != (executed+keys-1-i)/keys {
				t.Fatalf("after %d answers the counters are %v", answered, counts)
			}
		}
		equal(t, c)
	}
}
