//go:build long

package main

import (
	"strings"
	"testing"

	"exchange/internal/replicate/cluster"
	"exchange/internal/testnet"

	"github.com/redis/go-redis/v9"
)

// Every replica answers Sentinel's queries, with or without a greeting, and its subscribers learn
// of the next leader on the same connection.
func TestRedisSentinel(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{Password: "secret"})
	address := func(id int) string { return strings.Replace(c.Members[id-1].Clients, ":", " ", 1) }
	var subscribers []*respConn
	for _, m := range c.Members {
		plain, greeted := respDial(t, c, m.ID), respDial(t, c, m.ID)
		plain.want("["+address(s.Leader)+"]", "SENTINEL", "get-master-addr-by-name", "redis")
		plain.want("nil", "SENTINEL", "get-master-addr-by-name", "other")
		plain.want("No such master", "SENTINEL", "replicas", "other")
		plain.want("flags master", "SENTINEL", "masters")
		plain.want("flags slave", "SENTINEL", "replicas", "redis")
		plain.want("flags sentinel", "SENTINEL", "sentinels", "redis")
		plain.want("is refused", "SENTINEL", "failover", "redis")
		plain.want("unknown command", "GET", "key")
		plain.want("[subscribe +switch-master 1]", "SUBSCRIBE", "+switch-master")
		plain.want("[pong ]", "PING")
		_, _ = greeted.Write([]byte("HELLO 3 AUTH default secret\r\nCLIENT SETNAME a\r\nSUBSCRIBE +switch-master\r\n"))
		greeted.want("proto 3")
		greeted.want("OK")
		if kind, _ := greeted.in.Peek(1); string(kind) != ">" {
			t.Errorf("replica %d: a message in RESP3 begins with %q", m.ID, kind)
		}
		greeted.want("[subscribe +switch-master 1]")
		if m.ID != s.Leader {
			subscribers = append(subscribers, plain, greeted)
		}
	}
	c.Kill(s.Leader)
	next := redisLeader(t, c, s.Leader)
	for _, subscriber := range subscribers {
		for message := ""; !strings.HasSuffix(message, address(next)+"]"); {
			message = subscriber.read()
			if !strings.HasPrefix(message, "[message +switch-master redis ") {
				t.Fatalf("a subscriber gets %q", message)
			}
		}
	}
}

// go-redis in Sentinel mode knows only the leader at first, and finds the next one.
func TestRedisSentinelClient(t *testing.T) {
	c, s := startRedis(t, cluster.Redis{Password: "secret"})
	for _, protocol := range []int{2, 3} {
		db := redis.NewFailoverClient(&redis.FailoverOptions{
			MasterName: "redis", SentinelAddrs: []string{c.Members[s.Leader-1].Clients}, Password: "secret",
			Protocol: protocol,
		})
		defer db.Close()
		if err := db.Set(t.Context(), "key", protocol, 0).Err(); err != nil {
			t.Fatal(err)
		}
		c.Kill(s.Leader)
		testnet.Until(t, func() bool {
			got, err := db.Get(t.Context(), "key").Int()
			return got == protocol && err == nil
		}, "not in time: go-redis finds the next leader")
		if err := c.Restart(s.Leader); err != nil {
			t.Fatal(err)
		}
		s = ready(t, c)
	}
}

// The port sentinel takes the greetings of rueidis and node-redis, names only other such ports as
// Sentinels, and needs no leader.
func TestRedisSentinelPort(t *testing.T) {
	needs(t, "redis-server", "apt install redis-server")
	c, s := start(t, cluster.Options{Application: "redis", Sentinels: true, Redis: cluster.Redis{Password: "secret"}})
	leader, follower, third := c.Members[s.Leader-1], c.Members[s.Leader%3], c.Members[(s.Leader+1)%3]
	conn := respDialAddress(t, follower.Sentinel)
	conn.want("NOPROTO", "HELLO", "4")
	conn.want("mode sentinel", "HELLO", "3")
	conn.want("OK", "CLIENT", "TRACKING", "ON", "OPTIN")
	conn.want("[unsubscribe +sdown 0]", "UNSUBSCRIBE", "+sdown")
	conn.want("unknown command", "GET", "key")
	conn.want(third.Sentinel, "SENTINEL", "sentinels", "redis")
	conn.want("role-reported slave", "SENTINEL", "replicas", "redis")
	respDial(t, c, follower.ID).want(third.Clients, "SENTINEL", "sentinels", "redis")

	watcher := respDialAddress(t, follower.Sentinel)
	watcher.want("[psubscribe [-+]slave 1]", "PSUBSCRIBE", "[-+]slave")
	c.Kill(leader.ID)
	watcher.want("[pmessage [-+]slave +slave slave " + leader.Clients)
	c.Kill(third.ID)
	respDialAddress(t, follower.Sentinel).want("[sentinel [redis]]", "ROLE")
}

func TestMistakesInTheSentinelAddress(t *testing.T) {
	members := cluster.MembersAt([]string{"127.0.0.1"}, 6400)
	for address, want := range map[string]string{
		"6431": "not HOST:PORT", "127.0.0.2:6401": "the same port", members[0].State: "is used by state",
	} {
		members[0].Sentinel = address
		cfg := cluster.Config{ID: 1, Members: members}
		if err := cfg.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", address, err)
		}
	}
	if cluster.CheckSentinels("memcached", members) == nil {
		t.Error("Memcached takes the address")
	}
}
