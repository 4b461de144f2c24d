package bench

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/localcluster"
	"exchange/internal/replicate/cluster"
)

const (
	// benchClients send batches of benchBatch writes each.
	benchClients, benchBatch = 4, 32
	benchTimeout             = 10 * time.Second
	benchValue               = "0123456789abcdef0123456789abcdef"
	// mostRepeats bounds how often one measurement of a replicated cluster is repeated.
	mostRepeats = 3
)

// benchClient is one connection to a server. Writes are acknowledged as that server promises it.
type benchClient struct {
	write, batch func() error
	read         func() error // nil: not measured
	inBatch      int
}

// peer is one of the servers that bench compares.
type peer struct {
	Name   string  `json:"name"`
	Median float64 `json:"p50_us"` // of a write with one client
	Late   float64 `json:"p99_us"`
	Rate   float64 `json:"pipelined_per_s"` // writes of several clients that send many at once

	setup         string // plain, proxy, replicated or wait1
	clients       [benchClients]benchClient
	writes, reads []time.Duration
	pipelined     int64
	busy          time.Duration // with these

	// reconnect connects the clients to the present leader. It is nil if the server has no other
	// replica that could take over.
	reconnect func() error
}

// add connects the clients of one more peer.
func (r *Report) add(name, setup, address string, dial func(address string) (benchClient, error)) error {
	p := &peer{Name: name, setup: setup}
	r.Peers = append(r.Peers, p)
	return p.connect(address, dial)
}

func (p *peer) connect(address string, dial func(address string) (benchClient, error)) (err error) {
	for i := range p.clients {
		p.clients[i], err = dial(address)
		if err != nil {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return nil
}

// addCluster starts so many replicas, and adds their leader.
func (r *Report) addCluster(ctx context.Context, name, setup string, replicas int, dial func(string) (benchClient, error)) error {
	o := cluster.Options{Application: r.Application, Replicas: replicas}
	if r.basePort != 0 {
		o.BasePort = r.basePort + 100*replicas
	}
	c, err := cluster.Start(o)
	if err != nil {
		return err
	}
	r.stops = append(r.stops, c.Stop)
	p := &peer{Name: name, setup: setup}
	r.Peers = append(r.Peers, p)
	connect := func() error {
		s, err := waitReady(ctx, c)
		if err != nil {
			return err
		}
		return p.connect(c.Members[s.Leader-1].Clients, dial)
	}
	if replicas > 1 {
		r.replicated = c
		p.reconnect = connect
	}
	return connect()
}

// measure takes one measurement of the peer. On a busy machine a leader may be replaced at any
// time, and it then closes its clients' connections. So a failed measurement of a replicated
// cluster is reported to progress, and repeated at the present leader.
func (p *peer) measure(progress func(string), once func() error) error {
	for repeats := 0; ; repeats++ {
		err := once()
		if err == nil {
			return nil
		}
		if p.reconnect == nil || repeats == mostRepeats {
			return fmt.Errorf("%s: %w", p.Name, err)
		}
		progress(fmt.Sprintf("a measurement has failed (%v), and is repeated at the present leader", err))
		if err := p.reconnect(); err != nil {
			return err
		}
	}
}

func waitReady(ctx context.Context, c *cluster.Cluster) (cluster.Survey, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return c.WaitReady(ctx)
}

// startServer runs an unmodified server on a free port, and waits until it is ready.
func (r *Report) startServer(command func(port string) *exec.Cmd, ready func(address string) error) (address string, err error) {
	free, err := localcluster.FreeAddresses(1)
	if err != nil {
		return "", err
	}
	address = free[0]
	_, port, _ := net.SplitHostPort(address)
	c := command(port)
	c.Dir, err = os.MkdirTemp("", "replicate-bench-")
	if err != nil {
		return "", err
	}
	r.stops = append(r.stops, func() { os.RemoveAll(c.Dir) })
	if err := c.Start(); err != nil {
		return "", err
	}
	r.stops = append(r.stops, func() { _, _ = c.Process.Kill(), c.Wait() })
	for until := time.Now().Add(benchTimeout); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
		if err = ready(address); err == nil {
			return address, nil
		}
	}
	return "", fmt.Errorf("%s is not ready at %s: %w", c.Path, address, err)
}

// turn measures single writes, single reads, and batches of all clients, each for a phase. A turn
// that fails adds nothing to the figures.
func (p *peer) turn(phase time.Duration) error {
	single := func(do func() error, took *[]time.Duration) (err error) {
		for began := time.Now(); do != nil && err == nil && (len(*took) == 0 || time.Since(began) < phase); {
			sent := time.Now()
			err = do()
			*took = append(*took, time.Since(sent))
		}
		return err
	}
	writes, reads := p.writes, p.reads
	if err := single(p.clients[0].write, &writes); err != nil {
		return err
	}
	if err := single(p.clients[0].read, &reads); err != nil {
		return err
	}
	var pipelined atomic.Int64
	var all sync.WaitGroup
	var errs [benchClients]error
	began := time.Now()
	for i, c := range p.clients {
		all.Go(func() {
			for more := true; more; more = errs[i] == nil && time.Since(began) < phase {
				errs[i] = c.batch()
				pipelined.Add(int64(c.inBatch))
			}
		})
	}
	all.Wait()
	if err := cmp.Or(errs[:]...); err != nil {
		return err
	}
	p.busy += time.Since(began)
	p.pipelined += pipelined.Load()
	p.writes, p.reads = writes, reads
	return nil
}
