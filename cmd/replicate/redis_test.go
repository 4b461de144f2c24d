//go:build long

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/internal/replicate/bench"
	"exchange/internal/replicate/cluster"

	"github.com/redis/go-redis/v9"
)

func startRedis(t *testing.T, settings cluster.Redis) (*cluster.Cluster, cluster.Survey) {
	t.Helper()
	needs(t, "redis-server", "apt install redis-server")
	return start(t, cluster.Options{Application: "redis", Redis: settings})
}

// retrying connects to one replica. go-redis repeats a command whose connection broke.
func retrying(t *testing.T, address string, protocol int) *redis.Client {
	c := redis.NewClient(&redis.Options{
		Addr: address, Protocol: protocol, MaxRetries: 100, MaxRetryBackoff: 20 * time.Millisecond, ReadTimeout: 10 * time.Second, DisableIdentity: true,
	})
	t.Cleanup(func() { c.Close() })
	return c
}

// What clients of Redis may want works at every replica, and is there after the leader has died.
func TestRedisClients(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	ctx := t.Context()
	for i, m := range c.Members {
		db := retrying(t, m.Clients, 2+i%2)
		key := func(name string) string { return fmt.Sprintf("%d:%s", m.ID, name) }
		check := func(what string, got any, err error, want any) {
			t.Helper()
			if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("replica %d: %s: %v, %v; want %v", m.ID, what, got, err, want)
			}
		}
		large := strings.Repeat("0123456789abcdef", 1<<17) // of many log entries
		check("SET", db.Set(ctx, key("large"), large, 0).Err(), nil, nil)
		back, err := db.Get(ctx, key("large")).Result()
		check("GET", back == large, err, true)
		pipe := db.Pipeline()
		for range 2000 {
			pipe.Incr(ctx, key("count"))
		}
		_, err = pipe.Exec(ctx)
		check("pipeline", db.Get(ctx, key("count")).Val(), err, 2000)
		err = db.Watch(ctx, func(tx *redis.Tx) error {
			_, err := tx.TxPipelined(ctx, func(p redis.Pipeliner) error {
				p.Set(ctx, key("watched"), 1, time.Hour)
				return nil
			})
			return err
		}, key("count"))
		check("WATCH", db.Get(ctx, key("watched")).Val(), err, 1)
		err = db.Watch(ctx, func(tx *redis.Tx) error {
			db.Incr(ctx, key("count"))
			_, err := tx.TxPipelined(ctx, func(p redis.Pipeliner) error {
				p.Set(ctx, key("watched"), 2, 0)
				return nil
			})
			return err
		}, key("count"))
		check("WATCH of a key that changes", errors.Is(err, redis.TxFailedErr), nil, true)
		script := redis.NewScript(`redis.call('RPUSH', KEYS[1], redis.call('TIME')[1], ARGV[1]); return redis.call('LLEN', KEYS[1])`)
		n, err := script.Run(ctx, db, []string{key("list")}, "a").Int()
		check("EVALSHA", n, err, 2)
		go func() {
			time.Sleep(50 * time.Millisecond)
			db.RPush(ctx, key("queue"), "job")
		}()
		popped, err := db.BLPop(ctx, patience, key("queue")).Result()
		check("BLPOP", len(popped), err, 2)
		id, err := db.XAdd(ctx, &redis.XAddArgs{Stream: key("stream"), Values: []string{"a", "1"}}).Result()
		read, more := db.XRange(ctx, key("stream"), "-", "+").Result()
		check("XADD", len(read) == 1 && read[0].ID == id, errors.Join(err, more), true)
		other := redis.NewClient(&redis.Options{Addr: m.Clients, DB: 5, DisableIdentity: true})
		check("SELECT", other.Set(ctx, key("other"), 1, 0).Err(), nil, nil)
		check("SELECT", other.Exists(ctx, key("large")).Val(), nil, 0)
		other.Close()
		waited, err := db.Do(ctx, "WAIT", 1, 5000).Int()
		check("WAIT", waited, err, 1)
		err = db.ConfigSet(ctx, "port", "1").Err()
		check("CONFIG SET", err != nil && strings.Contains(err.Error(), "port is the replica's own"), nil, true)

		// A subscriber at one replica gets what is published at another.
		sub := db.Subscribe(ctx, key("channel"))
		if _, err := sub.Receive(ctx); err != nil {
			t.Fatal(err)
		}
		next := retrying(t, c.Members[(i+1)%3].Clients, 2)
		check("PUBLISH", next.Publish(ctx, key("channel"), "news").Val(), nil, 1)
		message, err := sub.ReceiveMessage(ctx)
		if err != nil || message.Payload != "news" {
			t.Errorf("replica %d: %v, %v", m.ID, message, err)
		}
		sub.Close()
	}
	equal(t, c)
	c.Kill(s.Leader)
	other := c.Members[s.Leader%3]
	db := retrying(t, other.Clients, 3)
	for _, m := range c.Members {
		if n, err := db.Get(ctx, fmt.Sprintf("%d:count", m.ID)).Int(); n != 2001 || err != nil {
			t.Errorf("after the leader died: %d, %v", n, err)
		}
	}
	if err := c.Restart(s.Leader); err != nil {
		t.Fatal(err)
	}
	ready(t, c)
	equal(t, c)
}

// Scripts, functions and settings are there at every leader to come, also at one that took its
// state from another replica.
func TestRedisDefinitions(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	ctx := t.Context()
	first := retrying(t, c.Members[s.Leader-1].Clients, 3)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	loaded, err := first.ScriptLoad(ctx, "return 'loaded'").Result()
	must(err)
	must(first.Eval(ctx, "return 'evaluated'", nil).Err())
	evaluated := redis.NewScript("return 'evaluated'").Hash()
	// This one takes several log entries.
	long, err := first.ScriptLoad(ctx, "return 'long' --"+strings.Repeat("x", 300<<10)).Result()
	must(err)
	_, err = first.TxPipelined(ctx, func(p redis.Pipeliner) error {
		p.ScriptLoad(ctx, "return 'queued'")
		return nil
	})
	must(err)
	queued := redis.NewScript("return 'queued'").Hash()
	must(first.FunctionLoad(ctx, "#!lua name=library\nredis.register_function('f', function() return 'function' end)").Err())
	must(first.ConfigSet(ctx, "hash-max-listpack-entries", "7").Err())
	must(first.ConfigSet(ctx, "hash-max-listpack-entries", "8").Err())
	// The answers of this connection come between messages.
	tracking := retrying(t, c.Members[s.Leader-1].Clients, 3).Conn()
	must(tracking.Do(ctx, "CLIENT", "TRACKING", "ON").Err())
	tracked, err := tracking.ScriptLoad(ctx, "return 'tracked'").Result()
	must(err)
	if err := tracking.ConfigSet(ctx, "slowlog-max-len", "7").Err(); err == nil {
		t.Error("CONFIG SET works although its answer may be taken for a message")
	}
	must(tracking.Close())
	must(first.ConfigSet(ctx, "slowlog-max-len", "9").Err())
	if err := first.ScriptLoad(ctx, "this is no Lua").Err(); err == nil {
		t.Error("SCRIPT LOAD takes what is no script")
	}
	for range 3 {
		leader := ready(t, c).Leader
		c.Kill(leader)
		db := retrying(t, c.Members[leader%3].Clients, 2)
		for hash, want := range map[string]string{loaded: "loaded", evaluated: "evaluated", long: "long", queued: "queued", tracked: "tracked"} {
			if got, err := db.EvalSha(ctx, hash, nil).Text(); got != want || err != nil {
				t.Errorf("after replica %d died: EVALSHA of %s: %q, %v", leader, want, got, err)
			}
		}
		if got, err := db.FCall(ctx, "f", nil).Text(); got != "function" || err != nil {
			t.Errorf("after replica %d died: FCALL: %q, %v", leader, got, err)
		}
		for name, want := range map[string]string{"hash-max-listpack-entries": "8", "slowlog-max-len": "9"} {
			if got := db.ConfigGet(ctx, name).Val()[name]; got != want {
				t.Errorf("after replica %d died: %s is %q", leader, name, got)
			}
		}
		must(c.Restart(leader))
	}
	ready(t, c)
	equal(t, c)
}

// A client that reads none of its answers keeps nobody else waiting.
func TestRedisClientThatDoesNotRead(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	leader := c.Members[s.Leader-1].Clients
	db := retrying(t, leader, 2)
	if err := db.Set(t.Context(), "large", strings.Repeat("x", 1<<20), 0).Err(); err != nil {
		t.Fatal(err)
	}
	deaf, err := net.Dial("tcp", leader)
	if err != nil {
		t.Fatal(err)
	}
	defer deaf.Close()
	_ = deaf.SetWriteDeadline(time.Now().Add(2 * time.Second))
	_, _ = deaf.Write([]byte(strings.Repeat("GET large\r\n", 100)))
	for i := range 1000 {
		if err := db.Set(t.Context(), "key", i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	equal(t, c)
}

// While a script runs for long, redis-server refuses other commands. Clients hear that at once, and
// one that logs on then can end the script. The leader waits meanwhile.
func TestRedisSlowScript(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{Password: "secret", Settings: []string{"busy-reply-threshold 20"}})
	connect := func(member int) *redis.Client {
		db := redis.NewClient(&redis.Options{Addr: c.Members[member].Clients, Password: "secret", MaxRetries: -1, DisableIdentity: true})
		t.Cleanup(func() { db.Close() })
		return db
	}
	ended := make(chan error, 1)
	go func() { ended <- connect(int(s.Leader-1)).Eval(t.Context(), "while true do end", nil).Err() }()
	for until := time.Now().Add(patience); ; {
		// A command just before the script may get its answer after it only.
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		err := connect(int(s.Leader%3)).Set(ctx, "key", 1, 0).Err()
		cancel()
		if err != nil && strings.HasPrefix(err.Error(), "BUSY") {
			break
		}
		if time.Now().After(until) {
			t.Fatalf("while a script runs, SET answers %v", err)
		}
	}
	if err := connect(int(s.Leader % 3)).ScriptKill(t.Context()).Err(); err != nil {
		t.Fatal("SCRIPT KILL: ", err)
	}
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("the script that was killed: %v", err)
	}
	db := connect(int(s.Leader - 1))
	if n, err := db.Eval(t.Context(), `redis.call('SET', 'slow', 1)
		local began = redis.call('TIME')
		while true do
			local now = redis.call('TIME')
			if (now[1] - began[1]) * 1000000 + now[2] - began[2] > 500000 then return redis.call('GET', 'slow') end
		end`, nil).Int(); n != 1 || err != nil {
		t.Errorf("a slow script: %d, %v", n, err)
	}
	if now := ready(t, c); now.Leader != s.Leader {
		t.Errorf("replica %d leads, and before the scripts replica %d", now.Leader, s.Leader)
	}
	equal(t, c)
}

func TestRedisPassword(t *testing.T) {
	c, _ := startRedis(t, cluster.Redis{Password: `secret "\ word`})
	without := retrying(t, c.Members[0].Clients, 2)
	if err := without.Set(t.Context(), "a", 1, 0).Err(); err == nil || !strings.Contains(err.Error(), "NOAUTH") {
		t.Errorf("without the password: %v", err)
	}
	with := redis.NewClient(&redis.Options{Addr: c.Members[1].Clients, Password: `secret "\ word`})
	defer with.Close()
	if err := with.Set(context.Background(), "a", 1, 0).Err(); err != nil {
		t.Errorf("with the password: %v", err)
	}
	equal(t, c)
}

func TestRedisTLS(t *testing.T) {
	certificate, key := selfSigned(t)
	c, _ := startRedis(t, cluster.Redis{Certificate: certificate, Key: key})
	plain := redis.NewClient(&redis.Options{Addr: c.Members[0].Clients, MaxRetries: -1})
	defer plain.Close()
	if err := plain.Ping(t.Context()).Err(); err == nil {
		t.Error("it takes clients without TLS")
	}
	for _, m := range c.Members {
		db := redis.NewClient(&redis.Options{Addr: m.Clients, TLSConfig: &tls.Config{InsecureSkipVerify: true}})
		if err := db.Set(t.Context(), "a", m.ID, 0).Err(); err != nil {
			t.Errorf("replica %d: %v", m.ID, err)
		}
		db.Close()
	}
	equal(t, c)
}

// selfSigned writes a certificate and its key to files.
func selfSigned(t *testing.T) (certificate, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	signed, err := x509.CreateCertificate(rand.Reader, &template, &template, &private.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	text, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name, kind string, b []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	return write("certificate.pem", "CERTIFICATE", signed), write("key.pem", "PRIVATE KEY", text)
}

// bench kills leaders of both kinds. Replicated Redis loses nothing; what plain servers lose is
// theirs.
func TestRedisBenchFailovers(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	out, status := run(t, nil, "redis", "bench", "--rounds", "1", "--phase", "10ms", "--failovers", "1", "--json")
	var report bench.Report
	if err := json.Unmarshal([]byte(out[max(0, strings.Index(out, "{")):]), &report); err != nil || status != 0 {
		t.Fatalf("status %d: %v\n%s", status, err, out)
	}
	if len(report.Failovers) != 2 {
		t.Fatalf("it compares %d", len(report.Failovers))
	}
	for _, f := range report.Failovers {
		if f.Kills != 1 || f.Acknowledged == 0 || f.Median == 0 {
			t.Errorf("%+v", f)
		}
	}
	if own := report.Failovers[0]; own.Lost != 0 {
		t.Errorf("%+v", own)
	}
}

// The loop serves the first sessions itself until something is unusual, and goroutines the others.
// Wherever a session changes hands, every answer comes once and in order.
func TestRedisSessionsChangeHands(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	ctx, long := t.Context(), strings.Repeat("x", 300<<10)
	unusual := [][]any{{"PING"}, {"ECHO", long}, {"SET", "long", long}, {"EVAL", "return 1", 0}, {"BLPOP", "none", "0.01"}}
	var all sync.WaitGroup
	for i := range 100 {
		db, key := retrying(t, c.Members[s.Leader-1].Clients, 2+i%2), fmt.Sprint("count-", i)
		all.Go(func() {
			for round, count := 0, int64(0); round < 3; round++ {
				pipe, counts := db.Pipeline(), []*redis.IntCmd{}
				for n := range 200 {
					counts = append(counts, pipe.Incr(ctx, key))
					if round == 1 && n == i {
						pipe.Do(ctx, unusual[i%len(unusual)]...)
					}
				}
				_, _ = pipe.Exec(ctx) // each command has its own outcome
				for _, answer := range counts {
					count++
					if answer.Val() != count {
						t.Errorf("client %d: %v, want %d", i, answer, count)
						return
					}
				}
			}
		})
	}
	all.Wait()
	equal(t, c)
}
