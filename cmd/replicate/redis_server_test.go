//go:build long

package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/internal/testnet"
)

// redisPIDs returns the processes of the replicas, to find out that none has ended.
func redisPIDs(c *cluster.Cluster) (all []int) {
	for _, m := range c.Members {
		if c.Process(m.ID).Alive() {
			all = append(all, c.PID(m.ID))
		}
	}
	return all
}

// A leader whose server fails hands over. No replica ends, and all have the data again.
func TestRedisServerFails(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	c, s := start(t, cluster.Options{Application: "redis", HungAfter: time.Second,
		Redis: cluster.Redis{Settings: []string{"busy-reply-threshold 20", "crash-log-enabled no"}}})
	before := fmt.Sprint(redisPIDs(c))
	sha := respDial(t, c, s.Leader).do("SCRIPT", "LOAD", "return redis.call('INCR', 'count')")
	for round, failure := range []string{"stops", "crashes", "reads for ever", "writes for ever"} {
		s := ready(t, c)
		db, server := respDial(t, c, s.Leader), s.Replicas[s.Leader-1].Application.ServerPID
		db.want(fmt.Sprint(2*round+1), "EVALSHA", sha, "0")
		switch failure {
		case "stops":
			_ = syscall.Kill(server, syscall.SIGSTOP)
		case "crashes":
			_ = syscall.Kill(server, syscall.SIGUSR2) // not handled, and without a core dump
		case "reads for ever":
			db.send("EVAL", "while true do end", "0")
		case "writes for ever":
			db.send("EVAL", "redis.call('SET', 'count', 100) while true do end", "0")
		}
		respDial(t, c, redisLeader(t, c, s.Leader)).want(fmt.Sprint(2*round+2), "EVALSHA", sha, "0")
		if failure == "stops" {
			if out, _ := run(t, nil, "redis", "status", "--dir", c.Dir()); !strings.Contains(out, "redis-server hangs") {
				t.Errorf("status does not say that a server hangs:\n%s", out)
			}
			_ = syscall.Kill(server, syscall.SIGCONT)
		}
		ready(t, c)
		equal(t, c)
	}
	if now := fmt.Sprint(redisPIDs(c)); now != before {
		t.Errorf("the replicas %s run, and before %s", now, before)
	}
}

// redisRestart starts a replica again with a changed line of its configuration.
func redisRestart(t *testing.T, c *cluster.Cluster, id int, change func(*cluster.Redis)) {
	t.Helper()
	c.Kill(id)
	path := filepath.Join(c.Dir(), fmt.Sprintf("replica-%d.toml", id))
	cfg, err := cluster.ReadConfig(path)
	if err != nil {
		t.Fatal(err)
	}
	change(&cfg.Redis)
	var text strings.Builder
	if err = cfg.Write(&text); err == nil {
		err = os.WriteFile(path, []byte(text.String()), 0o600)
	}
	if err == nil {
		err = c.Restart(id)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A follower whose server refuses a write does not lead without it.
func TestRedisFollowerCannotApply(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{})
	for range 3 {
		odd := s.Leader%3 + 1
		redisRestart(t, c, odd, func(r *cluster.Redis) { r.Settings = []string{`rename-command LPUSH ""`} })
		s = ready(t, c)
		if s.Leader == odd {
			redisRestart(t, c, odd, func(r *cluster.Redis) { r.Settings = nil })
			s = ready(t, c)
			continue
		}
		server := s.Replicas[odd-1].Application.ServerPID
		respDial(t, c, s.Leader).want("1", "LPUSH", "list", "a")
		c.Kill(s.Leader)
		respDial(t, c, redisLeader(t, c, s.Leader)).want("[a]", "LRANGE", "list", "0", "-1")
		if err := c.Restart(s.Leader); err != nil {
			t.Fatal(err)
		}
		testnet.Until(t, func() bool {
			return ready(t, c).Replicas[odd-1].Application.ServerPID != server
		}, "not in time: the server is replaced")
		ready(t, c)
		equal(t, c)
		return
	}
	t.Fatal("the restarted follower always leads")
}

// Settings that close or limit connections apply to clients, and not to the replica.
func TestRedisSettingsAboutConnections(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{Settings: []string{"timeout 1", "maxclients 24"}})
	respDial(t, c, s.Leader).want("no answer") // closed when idle, like the replica's own before it
	db := respDial(t, c, s.Leader)
	db.want("OK", "CONFIG", "SET", "maxmemory", "100000000")
	sha := db.do("SCRIPT", "LOAD", "return 'loaded'")
	db.want("subscribe news", "SUBSCRIBE", "news")
	if !strings.Contains(respDial(t, c, s.Leader).do("SUBSCRIBE", "news"), "subscribe news") {
		t.Fatal("a second client is refused")
	}
	for n := 0; strings.Contains(respDial(t, c, s.Leader).do("SUBSCRIBE", "news"), "subscribe news"); n++ {
		if n > 24 {
			t.Fatal("maxclients has no effect")
		}
	}
	equal(t, c) // needs a new connection to each server
	c.Kill(s.Leader)
	db = respDial(t, c, redisLeader(t, c, s.Leader))
	db.want("100000000", "CONFIG", "GET", "maxmemory")
	db.want("loaded", "EVALSHA", sha, "0")
}

var redisNewer = flag.String("redis-newer", "", "servers newer than redis-server on PATH, separated by commas")

// The servers are upgraded one after another. Writes in the new formats survive each step, and a
// restart of all replicas.
func TestRedisRollingUpgrade(t *testing.T) {
	if *redisNewer == "" {
		t.Skip("needs -redis-newer; .ci/run redis-versions installs such servers")
	}
	for newer := range strings.SplitSeq(*redisNewer, ",") {
		t.Run(filepath.Base(newer), func(t *testing.T) {
			c, s := start(t, cluster.Options{Application: "redis", Durability: "disk"})
			old, copies := s.Replicas[0].Application.Server, 0
			respDial(t, c, s.Leader).want("1", "SADD", "set", "a")
			writeAndKill := func(upgraded int) {
				s := ready(t, c)
				testnet.Until(t, func() bool {
					s = ready(t, c)
					return (s.Replicas[s.Leader-1].Application.Server == old) == (upgraded < 3)
				}, "not in time: the oldest server leads")
				db := respDial(t, c, s.Leader)
				db.want(fmt.Sprint(1+copies), "DBSIZE")
				copies++
				db.want("OK", "RESTORE", fmt.Sprint("copy", copies), "0", db.do("DUMP", "set"))
				if upgraded != 2 { // the last old server could not load a state any more
					redisRestart(t, c, s.Leader, func(*cluster.Redis) {})
				}
			}
			for id := 1; id <= 3; id++ {
				ready(t, c)
				redisRestart(t, c, id, func(r *cluster.Redis) { r.Server = newer })
				writeAndKill(id)
				writeAndKill(id)
			}
			ready(t, c)
			for _, m := range c.Members {
				c.Kill(m.ID)
			}
			for _, m := range c.Members {
				if err := c.Restart(m.ID); err != nil {
					t.Fatal(err)
				}
			}
			writeAndKill(3)
			ready(t, c)
			equal(t, c)
		})
	}
}
