// Package localcluster runs the replicas of a cluster as processes of this host, for the demos,
// drills and benchmarks of both programs. It reserves their ports, starts and restarts them, sends
// them signals, and replaces the file that describes them. What a replica is, and how it is
// configured and queried, is in internal/cluster (exchange) and internal/replicate/cluster.
//
// A replica's standard input is a pipe from its parent. Started with --leashed, the replica ends
// when the pipe closes.
package localcluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"exchange/consensus/replica"
)

// Options tell a Supervisor how to start replicas, and whom to notify.
type Options struct {
	// Launch starts a replica. previous is its last process, which has ended; nil at the first
	// start. Launch must not call the Supervisor.
	Launch       func(id int, previous *Process) (*Process, error)
	RestartAfter time.Duration // a replica that dies is started again after this; 0: never
	StopTimeout  time.Duration // how long a replica may take to end by itself
	// Died is called when a process ends before Stop. again: it will be started again.
	Died func(p *Process, again bool)
	// Restarted is called after that start.
	Restarted func(id int, err error)
}

// Supervisor keeps the processes of one cluster. Any goroutine may call its methods.
type Supervisor struct {
	options  Options
	stopping chan struct{}
	watchers sync.WaitGroup

	mu        sync.Mutex
	processes map[int]*Process
	held      map[int]bool // not to be restarted: a drill does that itself
}

var errStopping = errors.New("the cluster is stopping")

// NewSupervisor returns a supervisor without processes. Restart starts them.
func NewSupervisor(o Options) *Supervisor {
	return &Supervisor{options: o, stopping: make(chan struct{}), processes: map[int]*Process{}, held: map[int]bool{}}
}

// Restart starts a replica, after its last process, if any, has ended.
func (s *Supervisor) Restart(id int) error {
	previous := s.Process(id)
	if previous != nil {
		<-previous.exited
	}
	return s.replace(id, previous)
}

// replace starts the successor of a process, unless it has one already.
func (s *Supervisor) replace(id int, previous *Process) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if closed(s.stopping) {
		return errStopping
	}
	if s.processes[id] != previous {
		return nil
	}
	p, err := s.options.Launch(id, previous)
	if err != nil {
		return err
	}
	s.processes[id], s.held[id] = p, false
	s.watchers.Go(func() { s.watch(p) })
	return nil
}

// watch starts the replica again some time after it died.
func (s *Supervisor) watch(p *Process) {
	<-p.exited
	if closed(s.stopping) {
		return
	}
	again := s.options.RestartAfter > 0 && !s.Held(p.ID)
	s.options.Died(p, again)
	if !again {
		return
	}
	select {
	case <-s.stopping:
	case <-time.After(s.options.RestartAfter):
		if err := s.replace(p.ID, p); err != errStopping {
			s.options.Restarted(p.ID, err)
		}
	}
}

// Process is the latest process of a replica; nil: it was never started.
func (s *Supervisor) Process(id int) *Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.processes[id]
}

// Hold keeps a replica that ends from being started again, until Restart.
func (s *Supervisor) Hold(id int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held[id] = true
}

// Held tells whether the replica stays down when it ends.
func (s *Supervisor) Held(id int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held[id]
}

// Kill ends a replica with SIGKILL and returns the CLOCK_MONOTONIC time just before the signal, in
// nanoseconds. With hold, the replica is not started again by itself.
func (s *Supervisor) Kill(id int, hold bool) (at int64, err error) {
	return s.signal(id, syscall.SIGKILL, hold)
}

// Pause stops a replica with SIGSTOP, and returns the time as Kill does.
func (s *Supervisor) Pause(id int) (at int64, err error) { return s.signal(id, syscall.SIGSTOP, false) }

// Resume ends a Pause.
func (s *Supervisor) Resume(id int) error {
	_, err := s.signal(id, syscall.SIGCONT, false)
	return err
}

// Terminate asks a replica to stop, as an operator does. It is not started again by itself.
func (s *Supervisor) Terminate(id int) error {
	_, err := s.signal(id, syscall.SIGTERM, true)
	return err
}

func (s *Supervisor) signal(id int, signal syscall.Signal, hold bool) (int64, error) {
	s.mu.Lock()
	p := s.processes[id]
	s.held[id] = hold
	s.mu.Unlock()
	if p == nil || !p.Alive() {
		return 0, fmt.Errorf("replica %d is not running", id)
	}
	at := replica.Now()
	return at, p.Signal(signal)
}

// ExitStatus waits until a replica's process has ended, and returns its status; -1: a signal.
func (s *Supervisor) ExitStatus(ctx context.Context, id int) (int, error) {
	p := s.Process(id)
	select {
	case <-p.exited:
		return p.State().ExitCode(), nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// Ended waits until a replica's process has ended.
func (s *Supervisor) Ended(id int, timeout time.Duration) error {
	select {
	case <-s.Process(id).exited:
		return nil
	case <-time.After(timeout):
		return fmt.Errorf("replica %d still runs %v after it was asked to stop; see its log", id, timeout)
	}
}

// Stopping is closed when Stop begins.
func (s *Supervisor) Stopping() <-chan struct{} { return s.stopping }

// Stop ends all processes. No function of Options is called after it returns.
func (s *Supervisor) Stop() {
	var all sync.WaitGroup
	s.mu.Lock()
	if !closed(s.stopping) {
		close(s.stopping)
		for _, p := range s.processes {
			all.Go(func() { p.Stop(s.options.StopTimeout) })
		}
	}
	s.mu.Unlock()
	all.Wait()
	s.watchers.Wait()
}

// CheckReplicas refuses a value of --replicas that a demo cannot have.
func CheckReplicas(n int) error {
	if n != 1 && n != 3 && n != 5 {
		return fmt.Errorf("--replicas %d: choose 3 or 5 (1: no replication, for comparison)", n)
	}
	return nil
}
