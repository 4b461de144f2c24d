//go:build long

package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/internal/replicate/behind"
	"exchange/internal/replicate/cluster"
)

var (
	cacheCommandCount = flag.Int("memcached.commands", 12_000, "commands of TestMemcachedDifferential")
	cacheSeed         = flag.Uint64("memcached.seed", 1, "seed of TestMemcachedDifferential")
)

// Random commands get the same answers from a plain and a replicated memcached, and leave the same
// items on all replicas. Only ids and the seconds of a time to live may differ.
func TestMemcachedDifferential(t *testing.T) {
	const memory, clients, batch, batchesPerRound = 256, 12, 50, 10
	c, _ := startMemcached(t, memory)
	plain, began := startPlainMemcached(t, memory), time.Now().Unix()
	var pairs []*cachePair
	for n := range clients {
		pairs = append(pairs, &cachePair{
			commands: newCacheCommands(*cacheSeed, n, began),
			sides:    [2]*cacheConn{dialCache(t, "unix", plain), dialCache(t, "tcp", c.Members[n%3].Clients)},
		})
	}
	if err := pairs[0].compare(cacheFixedCommands); err != nil {
		t.Fatal(err)
	}
	for sent, round := 0, 0; sent < *cacheCommandCount; sent, round = sent+clients*batch*batchesPerRound, round+1 {
		flush := []string{"flush_all", "flush_all 0 noreply", "flush_all -1", "flush_all noreply"}[round%4]
		faults := []error{pairs[0].compare([]string{flush + "\r\n"})}
		faults = append(faults, make([]error, clients)...)
		var running sync.WaitGroup
		for n, p := range pairs {
			running.Add(1)
			go func() {
				defer running.Done()
				for i := 0; i < batchesPerRound && faults[n+1] == nil; i++ {
					faults[n+1] = p.compareRandom(batch)
				}
			}()
		}
		running.Wait()
		if err := errors.Join(faults...); err != nil {
			t.Fatalf("seed %d, round %d: %v", *cacheSeed, round, err)
		}
		equal(t, c)
		want := cacheContents(t, plain, began)
		for _, m := range c.Members {
			if got := cacheContents(t, cacheSocket(c, m.ID), began); !slices.Equal(got, want) || len(got) == 0 {
				t.Fatalf("seed %d, round %d: items of replica %d: %s", *cacheSeed, round, m.ID, cacheDifference(got, want))
			}
		}
	}
}

// cacheFixedCommands have keys that look like other words, and counters that only a new plain
// server answers reliably.
var cacheFixedCommands = []string{
	"set noreply 0 0 1\r\n1\r\nincr noreply 1\r\nget noreply\r\ndelete noreply\r\ndelete noreply\r\n",
	"set 0 0 0 1\r\n1\r\nset END 0 0 1\r\n1\r\ndelete 0 0\r\nget END 0\r\ndelete END noreply noreply\r\n",
	"set n 0 0 20\r\n18446744073709551614\r\nincr n 1\r\nincr n 2\r\nget n\r\nmn\r\n",
	"incr n 9223372036854775808\r\nincr n 1\r\ndecr n 18446744073709551615\r\nincr n 18446744073709551615\r\n",
	"set n 0 0 2\r\n-1\r\nincr n 1\r\nset n 0 0 2\r\n-0\r\nincr n 1\r\nincr n -18446744073709551615\r\n",
	"set n 0 0 600000\r\n1" + strings.Repeat(" ", 599999) + "\r\nincr n 1\r\nma n C1\r\n",
	// In base64: "a b", "abc", three bytes with NUL and a line feed, and the longest key.
	"ms YSBi 1 b k F4294967295\r\n1\r\nms YSBi 1 b MA\r\n2\r\nma YSBi b k v\r\nmg YSBi b f v\r\nget YSBi\r\n",
	"md YSBi b k\r\nmg YSBi b k\r\nms YSBi 1 b T-1\r\n1\r\nmg YSBi b v\r\n",
	"ms YWJj 1 b\r\n1\r\nget abc\r\ndelete abc\r\nmg YWJj b\r\nma AAr/ b N0 J7 k v\r\nmg AAr/ b v\r\n",
	fmt.Sprintf("ms %s 1 b\r\n1\r\nmg %[1]s b k v\r\nmg %[1]sAAAA b\r\n", strings.Repeat("AAAA", 62)),
	"mg YQ b\r\nmd YQ b\r\nms ==== 1 b\r\n1\r\nmg YQ b Tx\r\nmg YQ Tx b\r\n",
}

// An item whose key needs base64 reaches a replica through the log, and through a state transfer.
func TestMemcachedBinaryKeys(t *testing.T) {
	c, s := startMemcached(t, 64)
	dialCache(t, "tcp", c.Members[s.Leader-1].Clients).expect(t, "ms ACAK 1 b F7 T9999\r\n1\r\n", "HD\r\n")
	c.Kill(s.Leader)
	if err := c.Restart(s.Leader); err != nil {
		t.Fatal(err)
	}
	ready(t, c)
	equal(t, c)
	for _, m := range c.Members {
		dialCache(t, "unix", cacheSocket(c, m.ID)).expect(t, "mg ACAK b f s\r\n", "HD f7 s1\r\n")
	}
}

func startPlainMemcached(t *testing.T, memory int) (socket string) {
	t.Helper()
	// Without the LRU maintainer no other thread holds an item, so counting is always in place.
	args := []string{"-s", behind.SocketName, "-m", strconv.Itoa(memory), "-o", "no_lru_maintainer", "-u", "root"}
	server, err := behind.Start(filepath.Join(t.TempDir(), "plain"), io.Discard, nil, "memcached", args...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	err = server.Await(func() error {
		conn, err := net.Dial("unix", server.Socket)
		if err == nil {
			conn.Close()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return server.Socket
}

// cacheSocket is where the server behind a replica listens.
func cacheSocket(c *cluster.Cluster, id int) string {
	return filepath.Join(c.Dir(), "state", fmt.Sprint("memcached-", id), behind.SocketName)
}

// cachePair is one client of both servers.
type cachePair struct {
	commands *cacheCommands
	sides    [2]*cacheConn // plain, replicated
}

func (p *cachePair) compareRandom(n int) error {
	clear(p.commands.touched)
	var commands []string
	for range n {
		commands = append(commands, p.commands.next())
	}
	return p.compare(commands)
}

// compare sends commands as one pipeline. Markers between them tell whose answers differ.
func (p *cachePair) compare(commands []string) error {
	var pipeline strings.Builder
	for n, command := range commands {
		pipeline.WriteString(command)
		if n%5 == 4 {
			fmt.Fprintf(&pipeline, "mg marker O%d\r\n", n+1)
		}
	}
	var answers [2][]string
	for i, side := range p.sides {
		var err error
		answers[i], err = side.exchange(pipeline.String(), p.commands.keys)
		if err != nil {
			return fmt.Errorf("server %d of plain and replicated: %w", i+1, err)
		}
	}
	want, got, from := answers[0], answers[1], 0
	for i := range max(len(want), len(got)) {
		if i >= len(want) || i >= len(got) || want[i] != got[i] {
			return fmt.Errorf("%s\nafter %.400q", cacheDifference(got, want), commands[from:min(from+5, len(commands))])
		}
		_, _ = fmt.Sscanf(want[i], "EN O%d", &from)
	}
	return nil
}

func cacheDifference(got, want []string) string {
	i := 0
	for i < len(got) && i < len(want) && got[i] == want[i] {
		i++
	}
	return fmt.Sprintf("got %.300q, want %.300q", got[i:min(i+2, len(got))], want[i:min(i+2, len(want))])
}

// cacheConn is a connection to any memcached.
type cacheConn struct {
	net.Conn
	in  *bufio.Reader
	ids map[string]string // by key
}

func dialCache(t *testing.T, network, address string) *cacheConn {
	t.Helper()
	conn, err := net.Dial(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(patience))
	return &cacheConn{conn, bufio.NewReader(conn), map[string]string{}}
}

// exchange sends a pipeline, returns its comparable answers, and notes the ids of the keys.
func (c *cacheConn) exchange(pipeline string, keys []string) (answers []string, err error) {
	var ids []string
	for _, key := range keys {
		id, known := c.ids[key]
		if !known {
			id = "999999999999"
		}
		ids = append(ids, cacheIDOf(key), id)
	}
	pipeline = strings.NewReplacer(ids...).Replace(pipeline)
	if len(keys) > 0 {
		pipeline += "gets " + strings.Join(keys, " ") + " \r\n"
	}
	_ = c.SetDeadline(time.Now().Add(patience))
	go func() { _, _ = io.WriteString(c, pipeline+"mg marker Oend\r\n") }() // reading fails too
	for {
		line, err := c.in.ReadString('\n')
		if err != nil || line == "EN Oend\r\n" {
			return answers, err
		}
		answer, size := c.comparable(line)
		if size >= 0 {
			block := make([]byte, size+2)
			if _, err := io.ReadFull(c.in, block); err != nil {
				return answers, err
			}
			answer += string(block)
		}
		answers = append(answers, answer)
	}
}

// comparable hides the ids in a line, and rounds its time to live. size is that of the data block
// that follows, or -1.
func (c *cacheConn) comparable(line string) (_ string, size int) {
	text, complete := strings.CutSuffix(line, "\r\n")
	words, size := strings.Split(text, " "), -1
	switch {
	case !complete:
		return line, size
	case words[0] == "VALUE" && len(words) >= 4:
		size, _ = strconv.Atoi(words[3])
		if len(words) == 5 {
			c.ids[words[1]], words[4] = words[4], "#"
		}
	case words[0] == "VA" && len(words) >= 2:
		size, _ = strconv.Atoi(words[1])
		fallthrough
	case words[0] == "HD":
		for i, word := range words {
			n, err := strconv.ParseUint(word[min(1, len(word)):], 10, 64)
			switch {
			case err == nil && word[0] == 'c' && n != 0:
				words[i] = "c#"
			case err == nil && word[0] == 't': // of an expired item, memcached gives a wrapped number
				words[i] = fmt.Sprint("t", cacheSteps(int64(max(int32(n), 0))))
			}
		}
	}
	return strings.Join(words, " ") + "\r\n", size
}

func cacheSteps(seconds int64) int64 { return (seconds + cacheExpiryStep/2) / cacheExpiryStep }

// cacheExpiries lists the keys of a server with their Unix times, or -1.
func cacheExpiries(t *testing.T, socket string) map[string]int64 {
	t.Helper()
	c, all := dialCache(t, "unix", socket), map[string]int64{}
	defer c.Close()
	for line := "BUSY"; line != "END\r\n"; {
		var key string
		var expiry int64
		_, err := fmt.Sscanf(line, "key=%s exp=%d", &key, &expiry)
		if err == nil {
			key, err = url.PathUnescape(key)
			all[key] = expiry
		} else if strings.HasPrefix(line, "BUSY") {
			_, err = io.WriteString(c, "lru_crawler metadump hash\r\n")
		}
		if err == nil {
			line, err = c.in.ReadString('\n')
		}
		if err != nil {
			t.Fatalf("%q: %v", line, err)
		}
	}
	return all
}

// cacheContents returns all items of a server, without the replica's help.
func cacheContents(t *testing.T, socket string, began int64) []string {
	t.Helper()
	var requests []string
	for key, expiry := range cacheExpiries(t, socket) {
		if expiry > 0 {
			expiry = cacheSteps(expiry - began)
		}
		requests = append(requests, fmt.Sprintf("mg %s k f v q O%d\r\n", key, expiry))
	}
	slices.Sort(requests)
	c := dialCache(t, "unix", socket)
	defer c.Close()
	items, err := c.exchange(strings.Join(requests, ""), nil)
	if err != nil {
		t.Fatal(err)
	}
	return items
}
