// Package sentinel runs Redis with Sentinel on this host, as the baseline of failover benchmarks.
package sentinel

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"exchange/internal/localcluster"
	"exchange/internal/replicate/redis"
	"exchange/internal/wait"
)

// Group is Redis' own way to go on without its master: plain servers with asynchronous
// replication, and as many sentinels, which choose the next master.
type Group struct {
	dir      string
	program  string
	servers  []*redisProcess
	watchers []*redisProcess
}

// redisProcess is a redis-server or a sentinel.
type redisProcess struct {
	address string
	args    []string // behind the program's name
	cmd     *exec.Cmd
}

const (
	// Count is how many servers a group has, and how many sentinels.
	Count      = 3
	askTimeout = 10 * time.Second
	groupName  = "bench"
	// downAfter is after how long without an answer a sentinel takes the master for dead; the
	// default is 30 s. With 100 ms, masters of a busy host are replaced while they live, and what
	// their clients go on writing is lost.
	downAfter = 500 * time.Millisecond
	// wholeTimeout bounds the wait until the group is whole: sentinels look for each other and
	// for replicas every few seconds only.
	wholeTimeout = time.Minute
)

// Start starts a group and waits until it is whole.
func Start(ctx context.Context) (s *Group, err error) {
	s = new(Group)
	defer func() {
		if err != nil {
			s.Stop()
		}
	}()
	s.program, err = redis.FindServer("")
	if err != nil {
		return s, err
	}
	s.dir, err = os.MkdirTemp("", "replicate-sentinel-")
	if err != nil {
		return s, err
	}
	addresses, err := localcluster.FreeAddresses(2 * Count)
	if err != nil {
		return s, err
	}
	host, port, _ := net.SplitHostPort(addresses[0])
	for i, address := range addresses[:Count] {
		p := &redisProcess{address: address, args: serverArgs(address, s.dir)}
		s.servers = append(s.servers, p)
		if i > 0 {
			p.args = append(p.args, "--replicaof", host, port)
		}
		if err := s.start(p); err != nil {
			return s, err
		}
	}
	// A sentinel asks the master for its replicas at once, and then every 10 s.
	if err := until(ctx, func() error { return s.servers[0].replicated() }); err != nil {
		return s, err
	}
	for i, address := range addresses[Count:] {
		_, own, _ := net.SplitHostPort(address)
		file := filepath.Join(s.dir, fmt.Sprintf("sentinel-%d.conf", i))
		text := fmt.Sprintf(`port %s
bind 127.0.0.1
dir %s
sentinel monitor %[3]s %s %s %d
sentinel down-after-milliseconds %[3]s %[7]d
sentinel failover-timeout %[3]s 1000
`, own, s.dir, groupName, host, port, Count/2+1, downAfter.Milliseconds())
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			return s, err
		}
		p := &redisProcess{address: address, args: []string{file, "--sentinel"}}
		s.watchers = append(s.watchers, p)
		if err := s.start(p); err != nil {
			return s, err
		}
	}
	return s, s.Whole(ctx)
}

func serverArgs(address, dir string) []string {
	_, port, _ := net.SplitHostPort(address)
	return []string{"--port", port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--dir", dir, "--repl-diskless-sync-delay", "0"}
}

func (s *Group) start(p *redisProcess) error {
	p.cmd = exec.Command(s.program, p.args...)
	return p.cmd.Start()
}

// Stop kills all processes and removes their files.
func (s *Group) Stop() {
	for _, p := range append(s.watchers, s.servers...) {
		p.kill()
	}
	if s.dir != "" {
		os.RemoveAll(s.dir)
	}
}

func (p *redisProcess) kill() {
	if p.cmd != nil && p.cmd.Process != nil {
		_ = p.cmd.Process.Kill()
		_ = p.cmd.Wait()
		p.cmd = nil
	}
}

// ask sends one command on a connection of its own.
func (p *redisProcess) ask(words ...string) (any, error) {
	c, err := redis.Dial(p.address, askTimeout)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Do(words...)
}

// Master is the address that a sentinel gives to clients.
func (s *Group) Master(at int) (string, error) {
	answer, err := s.watchers[at%len(s.watchers)].ask("SENTINEL", "get-master-addr-by-name", groupName)
	if err != nil {
		return "", err
	}
	pair, _ := answer.([]any)
	if len(pair) != 2 {
		return "", fmt.Errorf("the sentinel knows no master: %v", answer)
	}
	return net.JoinHostPort(fmt.Sprint(pair[0]), fmt.Sprint(pair[1])), nil
}

// Whole waits until all sentinels agree on a master that has all its replicas.
func (s *Group) Whole(ctx context.Context) error { return until(ctx, s.missing) }

// until waits until nothing is missing any more.
func until(ctx context.Context, missing func() error) error {
	ctx, cancel := context.WithTimeout(ctx, wholeTimeout)
	defer cancel()
	for why := missing(); why != nil; why = missing() {
		if wait.Sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("redis with sentinels is not ready: %w", why)
		}
	}
	return nil
}

func (s *Group) missing() error {
	first, err := s.Master(0)
	if err != nil {
		return err
	}
	for i, w := range s.watchers {
		if address, err := s.Master(i); err != nil || address != first {
			return errors.Join(err, errors.New("the sentinels know different masters"))
		}
		answer, err := w.ask("INFO", "sentinel")
		text, _ := answer.(string)
		if want := fmt.Sprintf("status=ok,address=%s,slaves=%d,sentinels=%d", first, Count-1, Count); err != nil || !strings.Contains(text, want) {
			return errors.Join(err, fmt.Errorf("sentinel %d does not say %s", i+1, want))
		}
	}
	for _, p := range s.servers {
		if p.address == first {
			return p.replicated()
		}
	}
	return fmt.Errorf("the master %s is unknown", first)
}

// replicated finds out whether the process is a master that has all its replicas.
func (p *redisProcess) replicated() error {
	answer, err := p.ask("INFO", "replication")
	text, _ := answer.(string)
	if err != nil || strings.Count(text, "state=online") != Count-1 {
		return errors.Join(err, errors.New("the master lacks replicas"))
	}
	return nil
}

// Leader finds the present master, what kills it, and what starts it again as a replica of the next
// one.
func (s *Group) Leader() (kill func(), restart func() error, err error) {
	address, err := s.Master(0)
	if err != nil {
		return nil, nil, err
	}
	for _, p := range s.servers {
		if p.address != address {
			continue
		}
		return p.kill, func() error {
			next, err := s.Master(0)
			if err != nil {
				return err
			}
			host, port, _ := net.SplitHostPort(next)
			p.args = append(serverArgs(p.address, s.dir), "--replicaof", host, port)
			return s.start(p)
		}, nil
	}
	return nil, nil, fmt.Errorf("the master %s is unknown", address)
}
