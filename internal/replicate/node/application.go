// Package node runs one replica of an application: it joins the application's server, the
// replica's host and the listeners for clients and other replicas.
package node

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicate/behind"
	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/drill"
	"exchange/internal/replicate/memcached"
	"exchange/internal/replicate/redis"
	"exchange/internal/replicate/store"
	"exchange/kv"
)

// Application is one that can be replicated.
type Application struct {
	// Check finds out whether it can run here.
	Check func(*cluster.Config) error
	// Dial connects a client of a drill.
	Dial  drill.Dial
	open  func(cfg *cluster.Config, log io.Writer) (server, error)
	limit replica.ClientLimit // Most is the default of max_clients
}

// server is an application's part of one replica.
type server interface {
	replica.Application
	Attach(*replica.Replica) *replica.Clients
	// Serve serves one client of the leader.
	Serve(net.Conn)
	Status(digest bool) (cluster.Application, error)
	Close()
}

// watched is a server with an unmodified program behind it. The node watches that program, and
// shows its trouble in the status.
type watched interface {
	Behind() *behind.Server
	// Probe is behind.Watch.Probe.
	Probe() error
}

var (
	_ watched = (*memcached.Application)(nil)
	_ watched = (*redis.Application)(nil)
)

// ClientLimit is the application's limit of clients, with the setting of a configuration.
func (a *Application) ClientLimit(cfg *cluster.Config) replica.ClientLimit {
	return configured(a.limit, cfg)
}

func configured(l replica.ClientLimit, cfg *cluster.Config) replica.ClientLimit {
	l.Most, l.Setting = cmp.Or(cfg.MaxClients, l.Most), "max_clients"
	return l
}

// Redis is an unmodified redis-server, which has room for 10,000 connections by default.
var Redis = &Application{
	Check: func(c *cluster.Config) error {
		_, err := redis.FindServer(c.Redis.Server)
		return err
	},
	Dial: func(addresses []string, timeout time.Duration) (drill.Client, error) {
		return redis.Dial(addresses[0], timeout)
	},
	open: func(cfg *cluster.Config, log io.Writer) (server, error) {
		return redis.New(redis.Config{
			Server: cfg.Redis.Server, Password: cfg.Redis.Password, Settings: cfg.Redis.Settings, Log: log,
			Cluster: cfg, KeepAwake: !cfg.Redis.LetSleep, Dir: filepath.Join(cfg.Dir, fmt.Sprintf("redis-%d", cfg.ID)),
		})
	},
	limit: replica.ClientLimit{Most: 9000, Files: 1, Refusal: func(why string) string { return "-ERR " + why + "\r\n" }},
}

// Memcached is an unmodified memcached.
var Memcached = &Application{
	Check: func(c *cluster.Config) error {
		_, err := memcached.FindServer(c.Memcached.Server)
		return err
	},
	Dial: func(addresses []string, timeout time.Duration) (drill.Client, error) {
		return memcached.Dial(addresses[0], timeout)
	},
	open: func(cfg *cluster.Config, log io.Writer) (server, error) {
		clients, _ := configured(memcachedClients, cfg).Room()
		return memcached.New(memcached.Config{
			ID: cfg.ID, Clients: clients, Program: cfg.Memcached.Server, Memory: cfg.Memcached.Memory, Log: log,
			Dir: filepath.Join(cfg.Dir, fmt.Sprintf("memcached-%d", cfg.ID)),
		})
	},
	limit: memcachedClients,
}

var memcachedClients = replica.ClientLimit{Most: 9000, Files: 1, Refusal: func(why string) string { return "SERVER_ERROR " + why + "\r\n" }}

// Store is the key-value store of package kv.
var Store = &Application{
	Check: func(*cluster.Config) error { return nil },
	Dial:  dialStore,
	open:  openStore,
	limit: replica.ClientLimit{Most: 256, Files: 24, Refusal: store.Refusal},
}

func openStore(cfg *cluster.Config, _ io.Writer) (server, error) {
	self, err := cfg.Member()
	if err != nil {
		return nil, err
	}
	host, _, err := net.SplitHostPort(self.Replication)
	if err != nil {
		return nil, fmt.Errorf("replication %q: %w", self.Replication, err)
	}
	provider := cfg.Provider
	if provider == "" {
		provider, _ = replica.BestProvider()
	}
	return store.New(store.Config{Dir: filepath.Join(cfg.Dir, fmt.Sprintf("clients-%d", cfg.ID)), Host: host, Provider: provider}), nil
}

// storeClient lets a drill use the store.
type storeClient struct{ *kv.Client }

func (c storeClient) Set(key, value string) error { return c.Put(kv.Key(key), []byte(value)) }

func (c storeClient) Get(key string) (string, error) {
	value, _, err := c.Client.Get(kv.Key(key))
	return string(value), err
}

func dialStore(addresses []string, timeout time.Duration) (drill.Client, error) {
	c, err := kv.Open(addresses, kv.Options{Timeout: timeout})
	if err != nil {
		return nil, err
	}
	return storeClient{c}, nil
}
