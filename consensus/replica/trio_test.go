package replica

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/internal/names"
	"exchange/testnet"
)

// trio is three replicas with journals in one process, connected over TCP.
type trio struct {
	t       *testing.T
	dir     string
	members []Member
	change  func(*Config)
	late    time.Duration // what other members wait for an answer
	// refuses answers a request in the place of a replica, or returns false.
	refuses  func(http.ResponseWriter, *http.Request) bool
	unknown  int // commands that were repeated, and may have been executed twice
	services [8]*Service
	machines [8]*history
	first    [8]string // the state that a replica's configuration gives
	servers  [8]*http.Server
	ended    [8]chan error

	mu       sync.Mutex // what follows
	taken    [8][]Transfer
	replayed [8]Replay
	stopped  bool // a replica was stopped, so a copy of its snapshot may fail
}

func newTrio(t *testing.T, change func(*Config)) *trio {
	c := &trio{t: t, dir: t.TempDir(), change: change}
	for id := 1; id <= 3; id++ {
		c.members = append(c.members, Member{ID: id, Replication: testnet.Address(t, "127.0.0.1"), State: testnet.Address(t, "127.0.0.1")})
	}
	t.Cleanup(func() {
		for id := range c.services {
			c.stop(id)
		}
	})
	return c
}

func (c *trio) journal(id int) string { return filepath.Join(c.dir, fmt.Sprint("journal", id)) }

func (c *trio) start(ids ...int) {
	c.t.Helper()
	for _, id := range ids {
		cfg := Config{
			Cluster: "trio", ID: id, Members: c.members, Dir: filepath.Join(c.dir, fmt.Sprint(id)), Journal: c.journal(id), Durability: DurabilityDisk,
			Provider: Provider{Name: "tcp"}, LogBytes: 1 << 18,
			StateTaken: func(t Transfer, err error) {
				c.mu.Lock()
				if err == nil {
					c.taken[id] = append(c.taken[id], t)
				}
				c.mu.Unlock()
			},
			Replayed: func(r Replay) {
				c.mu.Lock()
				c.replayed[id] = r
				c.mu.Unlock()
			},
			SnapshotFailed: func(err error) {
				c.mu.Lock()
				if !c.stopped || !strings.HasPrefix(err.Error(), "copy a snapshot of") {
					c.t.Errorf("replica %d: %v", id, err)
				}
				c.mu.Unlock()
			},
		}
		if c.change != nil {
			c.change(&cfg)
		}
		c.machines[id] = &history{text: c.first[id]}
		s, err := OpenMachine(cfg, c.machines[id])
		if err != nil {
			c.t.Fatal(err)
		}
		own, _ := s.Replica().cfg.member(cfg.ID)
		l, err := names.Listen(own.State)
		if err != nil {
			c.t.Fatal(err)
		}
		answer := s.Handler(func(net.Conn) {})
		server, ended := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			time.Sleep(c.late)
			if c.refuses == nil || !c.refuses(w, q) {
				answer.ServeHTTP(w, q)
			}
		})}, make(chan error, 1)
		go func() { _ = server.Serve(l) }()
		go func() { ended <- s.Run() }()
		c.services[id], c.servers[id], c.ended[id] = s, server, ended
	}
}

func (c *trio) stop(id int) {
	if c.services[id] == nil {
		return
	}
	c.mu.Lock()
	c.stopped = true
	c.mu.Unlock()
	c.services[id].Replica().Stop()
	if err := <-c.ended[id]; err != nil {
		c.t.Errorf("replica %d: %v", id, err)
	}
	_ = c.servers[id].Close()
	c.services[id] = nil
}

// wait waits until something is so, for as long as the test may run.
func (c *trio) wait(what string, is func() bool) {
	c.t.Helper()
	for until := time.Now().Add(time.Minute); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(until) {
			for id, s := range c.services {
				if s != nil {
					c.t.Logf("replica %d: %+v, waits: %s", id, s.Replica().Status(), s.Replica().Waits())
				}
			}
			c.t.Fatalf("not within a minute: %s", what)
		}
	}
}

// leader waits until a replica leads, and all that run have the state, a vote, and a journal that
// counts if they have one. A test that stops them earlier finds what a late member leaves.
func (c *trio) leader() (leader int) {
	c.t.Helper()
	c.wait("a leader, the others vote, and their journals count", func() bool {
		leader = 0
		for id, s := range c.services {
			if s == nil {
				continue
			}
			status := s.Replica().Status()
			if storage := s.Replica().storage; !status.State || status.Role == "learner" || storage != nil && !storage.counts.Load() {
				return false
			}
			if status.Current {
				leader = id
			}
		}
		return leader != 0
	})
	return leader
}

// execute executes commands at the leader.
func (c *trio) execute(commands int) {
	c.t.Helper()
	for done := 0; done < commands; {
		if _, err := c.services[c.leader()].Execute(nil, []byte("command")); err == nil {
			done++
		} else if errors.Is(err, ErrUnknown) {
			c.unknown++
		}
	}
}

// text is the state of a replica that runs; empty: it has none, and may be restoring one.
func (c *trio) text(id int) (text string) {
	r := c.services[id].Replica()
	r.Do(func() {
		if r.haveState {
			text = c.machines[id].text
		}
	})
	return text
}

// equal waits until all that run have applied the same.
func (c *trio) equal() {
	c.t.Helper()
	c.wait("equal states", func() bool {
		var first string
		for id, s := range c.services {
			if s == nil {
				continue
			}
			text := c.text(id)
			if first == "" {
				first = text
			}
			if text != first || text == "" {
				return false
			}
		}
		return true
	})
}
