package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"

	"exchange/internal/replicate/memcached"
	"exchange/internal/replicate/redis"
	"exchange/kv"
)

// starters start the peers of each application. The last peer is the baseline.
var starters = map[string]func(context.Context, *Report) error{
	"redis": startRedis, "memcached": startMemcached, "kv": startStore,
}

// startRedis starts replicated Redis, the plain server, the plain server behind the same proxy, and
// three servers that Redis replicates itself, of which a majority has each write.
func startRedis(ctx context.Context, r *Report) error {
	r.write, r.read = "redis_set", "redis_get"
	plain, err := plainRedis(r, "")
	if err != nil {
		return err
	}
	master, err := plainRedis(r, "")
	for replicas := 0; replicas < 2 && err == nil; replicas++ {
		_, err = plainRedis(r, master)
	}
	if err != nil {
		return err
	}
	dial := func(address string) (benchClient, error) { return dialRedis(address, address == master) }
	return errors.Join(r.add("plain", "plain", plain, dial), r.addCluster(ctx, "behind the proxy", "proxy", 1, dial),
		r.addCluster(ctx, "replicated", "replicated", 3, dial), r.add("redis with WAIT 1", "wait1", master, dial))
}

// dialRedis connects a client; wait: one of Redis' own replicas must have each write.
func dialRedis(address string, wait bool) (benchClient, error) {
	var batch []byte
	set, get, waits := redis.Command(nil, "SET", "latency", benchValue), redis.Command(nil, "GET", "latency"), 0
	for i := range benchBatch {
		batch = redis.Command(batch, "SET", fmt.Sprintf("key-%d", i), benchValue)
	}
	if wait {
		set, batch, waits = redis.Command(set, "WAIT", "1", "0"), redis.Command(batch, "WAIT", "1", "0"), 1
	}
	c, err := redis.Dial(address, benchTimeout)
	return benchClient{
		write: func() error { return c.Pipeline(set, 1+waits) },
		read:  func() error { return c.Pipeline(get, 1) },
		batch: func() error { return c.Pipeline(batch, benchBatch+waits) }, inBatch: benchBatch,
	}, err
}

// plainRedis starts a redis-server, as a replica of master if that is not empty.
func plainRedis(r *Report, master string) (address string, err error) {
	program, err := redis.FindServer("")
	if err != nil {
		return "", err
	}
	return r.startServer(func(port string) *exec.Cmd {
		return exec.Command(program, "--port", port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0")
	}, func(address string) error {
		db, err := redis.Dial(address, benchTimeout)
		if err != nil {
			return err
		}
		defer db.Close()
		if master == "" {
			return nil
		}
		host, port, _ := net.SplitHostPort(master)
		_, _ = db.Do("REPLICAOF", host, port)
		info, _ := db.Do("INFO", "replication")
		if text, _ := info.(string); !strings.Contains(text, "master_link_status:up") {
			return errors.New("it has no link to its master")
		}
		return nil
	})
}

// startMemcached starts replicated Memcached, one server behind the same proxy, and the plain
// server.
func startMemcached(ctx context.Context, r *Report) error {
	r.write, r.read = "memcached_set", "memcached_get"
	program, err := memcached.FindServer("")
	if err != nil {
		return err
	}
	var keys []string
	for i := range benchBatch {
		keys = append(keys, fmt.Sprintf("key-%d", i))
	}
	dial := func(address string) (benchClient, error) {
		c, err := memcached.Dial(address, benchTimeout)
		return benchClient{
			write: func() error { return c.Set("latency", benchValue) },
			read: func() error {
				_, err := c.Get("latency")
				return err
			},
			batch: func() error { return c.SetAll(keys, benchValue) }, inBatch: benchBatch,
		}, err
	}
	plain, err := r.startServer(func(port string) *exec.Cmd {
		c := exec.Command(program, "-l", "127.0.0.1", "-p", port)
		if os.Getuid() == 0 {
			c.Args = append(c.Args, "-u", "root") // it refuses to run as root otherwise
		}
		return c
	}, func(address string) error {
		_, err := dial(address)
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(r.addCluster(ctx, "replicated", "replicated", 3, dial),
		r.addCluster(ctx, "behind the proxy", "proxy", 1, dial), r.add("plain", "plain", plain, dial))
}

// startStore starts a cluster of three replicas and one of a single replica.
func startStore(ctx context.Context, r *Report) error {
	r.write = "kv_put"
	clients := 0
	dial := func(address string) (benchClient, error) {
		clients++
		var batch []kv.Request
		for n := range kv.Window {
			batch = append(batch, kv.Request{Kind: kv.KindPut, Key: kv.Key(fmt.Sprintf("%d-%d", clients, n)), Value: []byte(benchValue)})
		}
		c, err := kv.Open([]string{address}, kv.Options{Timeout: benchTimeout})
		if err == nil {
			r.stops = append(r.stops, c.Close)
		}
		return benchClient{
			write: func() error { return c.Do(batch[:1]) },
			batch: func() error { return c.Do(batch) }, inBatch: len(batch),
		}, err
	}
	return errors.Join(r.addCluster(ctx, "replicated", "replicated", 3, dial), r.addCluster(ctx, "one replica", "plain", 1, dial))
}
