package bench

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/internal/replicate/drill"
	"exchange/internal/replicate/redis"
	"exchange/internal/replicate/sentinel"
)

// Failover is how one kind of replication gets over its leader's death.
type Failover struct {
	Name         string  `json:"name"`
	Kills        int     `json:"kills"`
	Median       float64 `json:"next_write_p50_ms"` // from kill -9 to each client's next write
	Latest       float64 `json:"next_write_max_ms"`
	Acknowledged int     `json:"acknowledged"` // writes
	Lost         int     `json:"lost"`         // of these
}

// killable is a group of servers whose leader is killed.
type killable struct {
	name string
	// dial connects to the server that takes writes, as far as that is known.
	dial func(at int, timeout time.Duration) (*redis.Client, error)
	// leader finds it. kill kills it, and restart starts it again; whole waits until everything is
	// as before.
	leader func() (kill func(), restart func() error, err error)
	whole  func(context.Context) error
}

const (
	failoverClients = 4
	// failoverTimeout is how long a client waits for an answer before it connects anew.
	failoverTimeout = 300 * time.Millisecond
	failoverPause   = time.Millisecond
	// killEvery is for how long clients write before a kill, and how long it is away.
	killEvery = 300 * time.Millisecond
)

// writers write new keys again and again, and know which were acknowledged.
type writers struct {
	group   killable
	outages drill.Outages
	keys    [failoverClients][]string
}

// measureFailover kills the leader again and again.
func measureFailover(ctx context.Context, g killable, kills int) (*Failover, error) {
	w := &writers{group: g}
	writing, stop := context.WithCancel(ctx)
	defer stop()
	var all sync.WaitGroup
	for id := range failoverClients {
		all.Go(func() { w.write(writing, id) })
	}
	for range kills {
		if err := w.kill(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", g.name, err)
		}
	}
	stop()
	all.Wait()
	keys := slices.Concat(w.keys[:]...)
	f := &Failover{Name: g.name, Kills: kills, Acknowledged: len(keys)}
	f.Median, f.Latest = w.outages.Milliseconds()
	err := g.whole(ctx)
	if err == nil {
		f.Lost, err = w.lost(keys)
	}
	return f, err
}

func (w *writers) kill(ctx context.Context) error {
	if err := w.group.whole(ctx); err != nil {
		return err
	}
	time.Sleep(killEvery)
	kill, restart, err := w.group.leader()
	if err != nil {
		return err
	}
	w.outages.Begin(failoverClients)
	kill()
	for !w.outages.Over() && ctx.Err() == nil {
		time.Sleep(failoverPause)
	}
	time.Sleep(killEvery)
	return restart()
}

func (w *writers) write(ctx context.Context, id int) {
	conn := drill.Connection{At: id, Dial: func(at int) (drill.Client, error) { return w.group.dial(at, failoverTimeout) }}
	defer conn.Close()
	for n := 0; ctx.Err() == nil; n++ {
		began, key := time.Now(), fmt.Sprintf("failover-%d-%d", id, n)
		conn.Do(func(c drill.Client) error {
			err := c.Set(key, benchValue)
			if err == nil {
				w.keys[id] = append(w.keys[id], key)
				w.outages.Answered(id, began)
			}
			return err
		})
		time.Sleep(failoverPause)
	}
}

// lost counts the acknowledged writes that are gone.
func (w *writers) lost(keys []string) (lost int, err error) {
	c, err := w.group.dial(0, benchTimeout)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	for some := range slices.Chunk(keys, 500) {
		there, err := c.Do(append([]string{"EXISTS"}, some...)...)
		if err != nil {
			return 0, err
		}
		n, _ := there.(int64)
		lost += len(some) - int(n)
	}
	return lost, nil
}

// MeasureFailovers compares a replicated cluster with Redis Sentinel.
func MeasureFailovers(ctx context.Context, kills int) (all []*Failover, err error) {
	c, err := cluster.Start(cluster.Options{Application: "redis", Replicas: sentinel.Count})
	if err != nil {
		return nil, err
	}
	defer c.Stop()
	s, err := sentinel.Start(ctx)
	if err != nil {
		return nil, err
	}
	defer s.Stop()
	for _, g := range []killable{{
		name: "replicated",
		dial: func(at int, timeout time.Duration) (*redis.Client, error) {
			return redis.Dial(c.Members[at%len(c.Members)].Clients, timeout)
		},
		leader: func() (func(), func() error, error) {
			now, err := waitReady(ctx, c)
			return func() { c.Kill(now.Leader) }, func() error { return c.Restart(now.Leader) }, err
		},
		whole: func(ctx context.Context) error {
			_, err := waitReady(ctx, c)
			return err
		},
	}, {
		name: "redis with sentinels",
		dial: func(at int, timeout time.Duration) (*redis.Client, error) {
			address, err := s.Master(at)
			if err != nil {
				return nil, err
			}
			return redis.Dial(address, timeout)
		},
		leader: s.Leader, whole: s.Whole,
	}} {
		f, err := measureFailover(ctx, g, kills)
		if err != nil {
			return nil, err
		}
		all = append(all, f)
	}
	return all, nil
}
