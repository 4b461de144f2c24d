//go:build long

package main

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	resp "exchange/internal/replicate/redis"
	"exchange/internal/testnet"
)

// respConn is a client that hides nothing: it neither connects again nor skips pushes.
type respConn struct {
	net.Conn
	t  *testing.T
	in *bufio.Reader
}

func respDial(t *testing.T, c *cluster.Cluster, id int) *respConn {
	t.Helper()
	return respDialAddress(t, c.Members[id-1].Clients)
}

func respDialAddress(t *testing.T, address string) *respConn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(patience))
	return &respConn{conn, t, bufio.NewReader(conn)}
}

func respCommand(words ...string) []byte { return resp.Command(nil, words...) }

func (c *respConn) send(words ...string) { _, _ = c.Write(respCommand(words...)) } // read has the error

// read returns an answer as text: an aggregate like [a b], an error with its minus sign.
func (c *respConn) read() string {
	line, err := c.in.ReadString('\n')
	if err != nil {
		return "no answer: " + err.Error()
	}
	text := strings.TrimSpace(line[1:])
	n, _ := strconv.Atoi(text)
	switch kind := line[0]; {
	case kind == '-':
		return "-" + text
	case kind == '_' || n < 0 && kind != ':':
		return "nil"
	case kind == '$' || kind == '=':
		b := make([]byte, n+2)
		_, _ = io.ReadFull(c.in, b)
		return string(b[:n])
	case kind == '%':
		n *= 2
	case kind != '*' && kind != '>':
		return text
	}
	all := make([]string, n)
	for i := range all {
		all[i] = c.read()
	}
	return fmt.Sprint(all)
}

func (c *respConn) do(words ...string) string {
	c.send(words...)
	return c.read()
}

// want sends a command, if there is one, and expects an answer that has the text.
func (c *respConn) want(text string, words ...string) {
	c.t.Helper()
	if len(words) > 0 {
		c.send(words...)
	}
	if got := c.read(); !strings.Contains(got, text) || strings.HasPrefix(got, "no answer") != (text == "no answer") {
		c.t.Fatalf("%.100q: %.300q, want %q", words, got, text)
	}
}

// redisLeader waits for a leader other than the given replica.
func redisLeader(t *testing.T, c *cluster.Cluster, not int) (leader int) {
	t.Helper()
	testnet.Until(t, func() bool {
		leader = c.Ask(false).Leader
		return leader != 0 && leader != not
	}, "not in time: another replica leads")
	return leader
}

// A script's answer waits for the majority, whatever it says, also for a user who may not use ROLE.
func TestRedisScriptsAnswerAfterTheDecision(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	c, s := start(t, cluster.Options{Application: "redis", Provider: "tcp", Heartbeat: 200 * time.Millisecond,
		Secret: "secret", Redis: cluster.Redis{Settings: []string{"user app on >pw ~* &* +@all -@dangerous"}}})
	const script = "redis.call('RPUSH', 'jobs', ARGV[1]) return {[ARGV[2]] = ARGV[3]}"
	answers := [][]string{{"ok", "QUEUED"}, {"err", "BUSY no"}, {"err", "NOPERM no"}, {"err", "ERR unknown job"}}
	var clients []*respConn
	for i := range 2 * len(answers) {
		client := respDial(t, c, s.Leader)
		client.want("OK", "AUTH", "app", "pw")
		if i >= len(answers) {
			client.want("OK", "CLIENT", "TRACKING", "ON")
		}
		client.want("fine", "EVAL", script, "0", "first", "ok", "fine")
		clients = append(clients, client)
	}
	signalFollowers := func(signal syscall.Signal) {
		for _, m := range c.Members {
			if m.ID != s.Leader {
				_ = syscall.Kill(c.PID(m.ID), signal)
			}
		}
	}
	signalFollowers(syscall.SIGSTOP)
	defer signalFollowers(syscall.SIGCONT)
	for _, m := range c.Members {
		if m.ID != s.Leader {
			probe := cluster.Config{Cluster: "redis", Secret: "secret", Members: []cluster.Member{m}}
			testnet.Until(t, func() bool { return probe.Ask(false).Replicas[0].Error != "" }, "not in time: the follower stops")
		}
	}
	for i, client := range clients {
		client.send(append([]string{"EVAL", script, "0", "second"}, answers[i%len(answers)]...)...)
	}
	for _, client := range clients {
		_ = client.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		client.want("no answer")
	}
}

// What the replication stream does not carry is at the next leader too, or is refused.
func TestRedisChangesOutsideTheStream(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	db := respDial(t, c, s.Leader)
	db.want("OK", "SELECT", "3")
	db.want("OK", "XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
	for _, id := range []string{"1-1", "2-1", "3-1"} {
		db.want(id, "XADD", "s", id, "a", "1")
	}
	db.want("3-1", "XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">")
	db.want("1", "XDEL", "s", "3-1")
	db.want("3-1 nil", "XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", "0")
	db.want("OK", "MULTI")
	db.want("QUEUED", "XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "STREAMS", "s", "0")
	db.want("1-1", "EXEC")
	db.want("OK", "MULTI")
	db.want("QUEUED", "SET", "half", "1")
	db.want("SAVE is refused", "SAVE")
	db.want("EXECABORT", "EXEC")
	db.want("0", "EXISTS", "half")
	db.want("is refused", "EVAL", "redis.set_repl(redis.REPL_NONE) return redis.call('SET', 'x', 1)", "0")
	c.Kill(s.Leader)
	db = respDial(t, c, redisLeader(t, c, s.Leader))
	db.want("OK", "SELECT", "3")
	for id, deliveries := range map[string]string{"1-1": " 3]]", "2-1": " 2]]", "3-1": " 1]]"} {
		db.want(deliveries, "XPENDING", "s", "g", id, id, "1")
	}
}

// A connection that gets another one's invalidations stays in step, also while it is blocked.
func TestRedisRedirectedInvalidations(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	target, tracking, writer := respDial(t, c, s.Leader), respDial(t, c, s.Leader), respDial(t, c, s.Leader)
	target.want("proto 3", "HELLO", "3")
	tracking.want("proto 3", "HELLO", "3")
	tracking.want("OK", "CLIENT", "TRACKING", "ON", "REDIRECT", target.do("CLIENT", "ID"))
	for _, value := range []string{"idle", "blocked"} {
		tracking.do("GET", "k")
		if value == "blocked" {
			target.send("BLPOP", "queue", "0")
		}
		writer.want("OK", "SET", "k", value)
		target.want("[invalidate [k]]")
		if value == "blocked" {
			writer.want("1", "RPUSH", "queue", "job")
			target.want("[queue job]")
		}
		target.want(value, "GET", "k")
		target.want("PONG", "PING")
	}
}

// A client may send a pipeline in any number of pieces before it reads.
func TestRedisPipelineBeforeReading(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	db, value := respDial(t, c, s.Leader), strings.Repeat("v", 40_000)
	const count = 3000
	for i := range count {
		if _, err := db.Write(respCommand("ECHO", fmt.Sprint(i, value))); err != nil {
			t.Fatalf("command %d: %v", i, err)
		}
	}
	for i := range count {
		db.want(fmt.Sprint(i, "v"))
	}
}

// Newer servers give no answer to a wrong password in the middle of a pipeline. The client gets
// nothing of the replica's own commands then.
func TestRedisWrongPasswordInPipeline(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{Server: *redisProgram})
	db := respDial(t, c, s.Leader)
	db.want("nil", "GET", "key")
	db.want("WRONGPASS", "AUTH", "nobody", "wrong")
	db.want("OK", "CONFIG", "SET", "hz", "10") // a login by itself leaves the connection as it was
	_, _ = db.Write([]byte("ECHO first\r\nAUTH nobody wrong\r\nECHO last\r\n"))
	db.want("first")
	if got := db.read(); got != "last" {
		db.want("last")
	}
	db.want("next", "ECHO", "next")
}
