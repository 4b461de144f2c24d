//go:build long

package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha1"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/internal/testnet"
	"exchange/internal/testprogram"
)

var (
	redisCommands = flag.Int("redis-commands", 20_000, "how many commands the differential test of Redis sends")
	redisSeed     = flag.Uint64("redis-seed", 1, "its seed")
	redisProgram  = flag.String("redis-server", "", "its server (default: redis-server on PATH)")
)

// Random commands get the same answers from a plain server and from any replica, byte for byte, and
// leave the same data. Each connection ends with QUIT or a protocol error.
func TestRedisDifferential(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{Server: *redisProgram})
	plain := startPlainRedis(t)
	g := &redisGenerator{Rand: rand.New(rand.NewPCG(*redisSeed, 0))}
	for round := 0; g.commands < *redisCommands; round++ {
		requests, piece := g.connection(round == 0)
		want := redisExchange(t, "unix", plain, requests, len(requests))
		got := redisExchange(t, "tcp", c.Members[g.IntN(3)].Clients, requests, piece)
		if !bytes.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want)) && got[at] == want[at] {
				at++
			}
			at = max(at-200, 0)
			t.Fatalf("seed %d, connection %d, byte %d:\nreplicated: %.400q\nplain:      %.400q",
				*redisSeed, round, at, got[at:], want[at:])
		}
	}
	equal(t, c)
	digest := redisExchange(t, "unix", plain, []byte("DEBUG DIGEST\r\nQUIT\r\n"), 100)
	end := c.Ask(true)
	if !end.Ready() || !bytes.HasPrefix(digest, []byte("+"+end.Replicas[s.Leader-1].Application.Digest+"\r")) {
		t.Errorf("the plain server has the digest %q: %s %+v", digest, end.Why(), end.Replicas[s.Leader-1].Application)
	}
	t.Logf("%d commands, %s", g.commands, end.Replicas[0].Application.Server)
}

// startPlainRedis returns the path of its socket.
func startPlainRedis(t *testing.T) string {
	dir, err := os.MkdirTemp("", "plain") // that of the test may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(dir, "socket")
	server := testprogram.Command(context.Background(), cmp.Or(*redisProgram, "redis-server"), "--port", "0", "--unixsocket", socket, "--dir", dir,
		"--save", "", "--enable-debug-command", "local")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		os.RemoveAll(dir)
	})
	testnet.Until(t, func() bool {
		conn, err := net.Dial("unix", socket)
		return err == nil && conn.Close() == nil
	}, "not in time: the plain server listens")
	return socket
}

// What differs between any two servers: the id in the answer to HELLO, and the order of a hash
// table's elements. An answer with such elements is sent between two marks.
var redisClientID = regexp.MustCompile(`\r\nid\r\n:\d+`)

const redisMark = "in-any-order"

// redisExchange sends requests in pieces of a size, and returns all answers.
func redisExchange(t *testing.T, network, address string, requests []byte, size int) []byte {
	conn, err := net.Dial(network, address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience))
	go func() {
		for piece := range slices.Chunk(requests, size) {
			_, _ = conn.Write(piece) // answers are missing after an error
		}
	}()
	answers, err := io.ReadAll(conn)
	if err != nil {
		t.Fatalf("%s: %v after %q", address, err, answers[max(len(answers)-300, 0):])
	}
	parts := bytes.Split(redisClientID.ReplaceAll(answers, nil), []byte(redisMark))
	for i := 1; i < len(parts); i += 2 {
		lines := bytes.Split(parts[i], []byte("\r\n"))
		slices.SortFunc(lines, bytes.Compare)
		parts[i] = bytes.Join(lines, []byte("\r\n"))
	}
	return bytes.Join(parts, nil)
}

// redisForms are commands whose answers depend on no clock and no chance. A small letter stands for
// a random word (see word), and ~ marks an answer in any order.
var redisForms = strings.Split(strings.ReplaceAll(strings.TrimSpace(`
SET s v;SET s v NX;SET s v XX GET;SET s i;SET s v KEEPTTL;SET s v EXAT t;GET s;GETSET s v;GETDEL s;GETEX s PERSIST
GETEX s EXAT t;SETNX s v;MSET s v s v;MSETNX s v s v;MGET s k s;APPEND s v;STRLEN s;GETRANGE s i i;SETRANGE s o v
INCR s;DECR s;INCRBY s i;DECRBY s i;INCRBYFLOAT s f;SETBIT s o 1;GETBIT s o;BITCOUNT s;BITPOS s 1;BITOP XOR s s s
BITFIELD s INCRBY u8 o i GET i5 o;PFADD p m m;PFCOUNT p;PFMERGE p p;DEL k;UNLINK k k;EXISTS k k;TYPE k;TOUCH k
RENAME k k;RENAMENX k k;COPY k k;COPY k k DB d REPLACE;MOVE k d;EXPIREAT k t;EXPIREAT k t GT;PEXPIREAT k 1;PERSIST k
EXPIRETIME k;PEXPIRETIME k;DBSIZE;~KEYS *;SELECT d;SWAPDB d d;RESTORE k 0 v;SORT l;SORT l DESC STORE l
LPUSH l v;RPUSH l m m m;LPUSHX l v;RPUSHX l v;LPOP l;RPOP l o;LLEN l;LRANGE l i i;LINDEX l i;LSET l i v;LREM l i m
LTRIM l i i;LINSERT l BEFORE m v;LPOS l m;LMOVE l l LEFT RIGHT;RPOPLPUSH l l;LMPOP 2 l l LEFT COUNT 2
HSET h m v;HSET h m i m f;HSETNX h m v;HGET h m;HMGET h m m;HDEL h m;HLEN h;HEXISTS h m;HSTRLEN h m;HINCRBY h m i
HINCRBYFLOAT h m f;~HGETALL h;~HKEYS h;~HVALS h
SADD e m m;SADD e i;SREM e m;SCARD e;SISMEMBER e m;SMISMEMBER e m m;SMOVE e e m;~SMEMBERS e;~SUNION e e;~SINTER e e
~SDIFF e e;SUNIONSTORE e e e;SINTERSTORE e e e;SDIFFSTORE e e e;SINTERCARD 2 e e
ZADD z f m f m;ZADD z GT CH f m;ZINCRBY z f m;ZREM z m;ZCARD z;ZSCORE z m;ZMSCORE z m m;ZRANK z m;ZCOUNT z f f
ZRANGE z i i WITHSCORES;ZRANGE z f f BYSCORE;ZREVRANGE z i i;ZRANGESTORE z z i i;ZPOPMIN z;ZPOPMAX z o;ZMPOP 1 z MIN
ZREMRANGEBYRANK z i i;ZREMRANGEBYSCORE z f f;ZUNIONSTORE z 2 z z AGGREGATE MAX;ZINTER 2 z z WITHSCORES;ZDIFF 2 z z
GEOADD g o o m;GEOPOS g m;GEODIST g m m;GEOHASH g m
XADD x n m v;XADD x MAXLEN 20 n m v;XLEN x;XRANGE x - + COUNT 5;XREVRANGE x + - COUNT 2;XDEL x r;XTRIM x MAXLEN o
XREAD COUNT 2 STREAMS x r;XGROUP CREATE x G 0 MKSTREAM;XGROUP CREATECONSUMER x G m;XGROUP DELCONSUMER x G m
XREADGROUP GROUP G C COUNT 2 STREAMS x >;XREADGROUP GROUP G C STREAMS x 0;XACK x G r;XPENDING x G;XCLAIM x G m 0 r
XAUTOCLAIM x G C 0 0 COUNT 2;XGROUP SETID x G r
EVAL u 1 k v;EVAL_RO u 1 k v;EVALSHA w 1 k v;EVALSHA v 0;SCRIPT LOAD u;SCRIPT EXISTS w m;EVAL m 0;FCALL PUT 1 l v
PING;PING v;ECHO v;PUBLISH m v;PUBSUB NUMSUB m;CLIENT SETNAME m;CLIENT GETNAME;CONFIG GET maxmemory;WATCH k;UNWATCH
COMMAND GETKEYS SET k v;m v;CLIENT m;SCRIPT m`), "\n", ";"), ";")

var redisScripts = []string{
	"return redis.call('GET', KEYS[1])",
	"redis.call('SET', KEYS[1], ARGV[1]) return redis.status_reply('QUEUED')",
	"redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.error_reply('BUSY not really')",
	"return {1, {ARGV[1], false, {ok = 'fine'}}, redis.pcall('INCR', KEYS[1]), 3.5}",
	"redis.setresp(3) return {{map = {a = 1}}, {double = 1.5}, true, {big_number = '12'}}",
	"return {'master', 1, {}}",
}

const redisLibrary = "#!lua name=library\n" +
	"redis.register_function('PUT', function(keys, args) return redis.call('LPUSH', keys[1], args[1]) end)"

// redisGenerator makes the requests of connections.
type redisGenerator struct {
	*rand.Rand
	out      []byte
	commands int
	streamID int
}

func (g *redisGenerator) pick(from ...string) string { return from[g.IntN(len(from))] }

// connection also returns the size of the pieces to send. A mistake comes in one short piece, or a
// plain Redis 8.8 may never report it.
func (g *redisGenerator) connection(first bool) (requests []byte, piece int) {
	g.out = nil
	if first {
		g.send("FUNCTION", "LOAD", redisLibrary)
		for _, script := range redisScripts {
			g.send("SCRIPT", "LOAD", script)
		}
	}
	if g.IntN(2) == 0 {
		g.send("HELLO", "3")
	}
	if g.IntN(3) == 0 {
		for range g.IntN(4) {
			g.form(false)
		}
		g.out = append(g.out, g.pick("*x\r\n", "*1\r\n+PING\r\n", "*2\r\n$3\r\nGET\r\n$-1\r\n", "*3000000000\r\n",
			"*1\r\n$04\r\n", "GET \"a\r\n", "*2\r\n$4\r\nEVAL\r\n$9999999999\r\n")...)
		return g.out, len(g.out)
	}
	for range g.IntN(600) {
		g.step()
	}
	g.send("QUIT")
	return g.out, 1 + g.IntN(len(g.out))
}

func (g *redisGenerator) step() {
	switch n := g.IntN(2000); {
	case n < 60:
		g.send("MULTI")
		for range g.IntN(6) {
			g.form(true)
		}
		g.send(g.pick("EXEC", "EXEC", "exec", "DISCARD"))
	case n < 90:
		g.out = append(g.out, g.pick("*0\r\n", "*-1\r\n", "\r\n", "\n", " \t \r\n")...)
	case n < 100:
		g.send("RPUSH", "queue", g.word("v"))
		g.send("BLPOP", "queue", "0")
	case n < 105:
		g.send("HELLO", g.pick("2", "3", "4"))
	case n < 110:
		g.send(g.pick("EXEC", "DISCARD", "RESET"))
	case n == 110:
		g.send(g.pick("SUBSCRIBE", "PSUBSCRIBE"), "news")
		g.form(true)
		g.send("PUBLISH", "news", g.word("v"))
		g.send("RESET")
	case n == 111:
		g.send("CLIENT", "REPLY", "SKIP")
		g.form(true)
	case n == 112:
		g.send("AUTH", g.word("m"))
	case n == 113 && g.IntN(4) == 0:
		g.send("FLUSHDB")
	default:
		g.form(false)
	}
}

// form sends a random command, now and then with a word too few or too many.
func (g *redisGenerator) form(ordered bool) {
	form, anyOrder := strings.CutPrefix(g.pick(redisForms...), "~")
	if anyOrder && ordered {
		form, anyOrder = "PING", false
	}
	words := strings.Fields(form)
	for i, w := range words {
		words[i] = g.word(w)
	}
	switch g.IntN(60) {
	case 0:
		words = words[:max(len(words)-1, 1)]
	case 1:
		words = append(words, "more")
	case 2, 3, 4, 5:
		words[0] = strings.ToLower(words[0])
	}
	if anyOrder {
		g.send("ECHO", redisMark)
		defer g.send("ECHO", redisMark)
	}
	g.send(words...)
}

func (g *redisGenerator) word(kind string) string {
	odd := []string{"", " ", "a b", "\x00", "a\x00b", "\r\n", "\u00a0", "\xff", "\xfe", `"`, `'\`, "+QUEUED\r\n", "*1\r\n$4\r\nROLE\r\n"}
	switch kind {
	case "k": // any key
		return g.word(g.pick("s", "l", "h", "e", "z", "x", "p", "g"))
	case "s", "l", "h", "e", "z", "x", "p", "g": // mostly a key of one type
		if g.IntN(30) == 0 {
			return g.pick(append(odd, "s", "l", strings.Repeat("k", 1000))...)
		}
		return kind + g.pick("", "1", "\x00", " \n")
	case "v":
		if g.IntN(400) == 0 {
			return strings.Repeat("long\r\n", g.IntN(40_000))
		}
		return g.pick(g.word("m"), g.word("i"), strings.Repeat("v", g.IntN(200)))
	case "m":
		return g.pick("a", "b", "c", "1", "2", g.pick(odd...))
	case "i":
		return g.pick("0", "1", "-1", "2", "-3", "10", "100", g.pick("9223372036854775807", "01", "1.5", ""))
	case "f":
		return g.pick("0", "1", "-2.5", "0.1", "1e3", "7", g.pick("inf", "-inf", "nan", "(1"))
	case "o":
		return fmt.Sprint(g.IntN(70) - 1)
	case "d":
		return g.pick("0", "0", "1", "16")
	case "t":
		return fmt.Sprint(4_000_000_000 + g.Int64N(100))
	case "n":
		g.streamID++
		return fmt.Sprint(g.streamID, g.pick("-1", "-*"))
	case "r":
		return fmt.Sprint(max(g.streamID-g.IntN(20), 0), "-1")
	case "u":
		return g.pick(redisScripts...)
	case "w":
		return fmt.Sprintf("%x", sha1.Sum([]byte(g.word("u"))))
	}
	return kind
}

// send appends a command, now and then an inline one.
func (g *redisGenerator) send(words ...string) {
	g.commands++
	// Valkey 9.1 drops the byte 0xff from an inline command.
	if all := strings.Join(words, ""); g.IntN(8) > 0 || len(all) > 2000 || strings.Contains(all, "\xff") {
		g.out = append(g.out, respCommand(words...)...)
		return
	}
	for _, w := range words {
		plain := w != "" && !strings.ContainsAny(w, "\x00\r\n \"'\\*")
		switch {
		case plain && g.IntN(4) > 0:
			g.out = append(g.out, w...)
		case plain:
			g.out = fmt.Appendf(g.out, "'%s'", w)
		default:
			g.out = append(g.out, '"')
			for _, c := range []byte(w) {
				g.out = fmt.Appendf(g.out, `\x%02x`, c)
			}
			g.out = append(g.out, '"')
		}
		g.out = append(g.out, g.pick(" ", "\t", "  ")...)
	}
	g.out = append(g.out, g.pick("\r\n", "\n")...)
}
