package behind

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"exchange/consensus/replica"
)

// A server can fail in three ways, and its replica does not lead meanwhile:
//
//   - It hangs. The replica keeps it, since a slow command may hold up all servers at once.
//   - It crashes, or its data is wrong (Discard). The replica fetches the state of another one, and
//     loads that into a new process (Renew).
//   - Somebody ends it. The replica ends too.

// Watch is the configuration of Server.Watch.
type Watch struct {
	// Probe asks the server a question, and returns nil if it works. It may wait without a limit:
	// the next call begins after it has returned.
	Probe func() error
	// Timeout is how long the server may give no good answer.
	Timeout time.Duration
	// Successors gives the other voters, in the order in which they are offered the lead.
	Successors func() []int
	// Log gets a line when the server's trouble begins, changes or ends.
	Log func(trouble string)
}

const (
	// probesPerTimeout is how often a server is asked before it counts as hung; maxProbePause
	// bounds the time between two probes.
	probesPerTimeout = 10
	maxProbePause    = time.Second
	// reactEvery is how often a replica with trouble tries to hand over.
	reactEvery = 100 * time.Millisecond
)

// Watch watches the server until the replica stops. Replica must be set.
func (s *Server) Watch(w Watch) {
	r := s.Replica.Load()
	pause := min(w.Timeout/probesPerTimeout, maxProbePause)
	go s.probe(r, w.Probe, pause)
	ticks, reactions := time.NewTicker(pause), time.NewTicker(reactEvery)
	defer ticks.Stop()
	defer reactions.Stop()
	// Ticks are counted, not time: a pause of this process says nothing about the server.
	var silence time.Duration
	var ended, refetched *process
	for logged := ""; ; {
		p := s.process.Load()
		ends := p.ended
		if p == ended {
			ends = nil
		}
		select {
		case <-r.Stopped():
			return
		case <-ends:
			ended = p
			s.noteEnd(p)
		case <-ticks.C:
			silence += pause
			if s.answered.Swap(false) {
				silence = 0
			}
			s.noteSilence(silence+pause >= w.Timeout, w.Timeout)
		case <-reactions.C:
		}
		trouble := s.Trouble()
		if trouble != logged && !s.Closing.Load() {
			logged = trouble
			w.Log(trouble)
		}
		if trouble == "" {
			continue
		}
		if err := s.Discarded(); err != nil && len(w.Successors()) == 0 {
			s.Fail(err) // there is no other state than that of the journal
			return
		}
		r.Do(func() {
			switch p := s.process.Load(); {
			case r.Node().Leading():
				r.HandOver(w.Successors()...)
			case p.discarded.Load() != nil && (p != refetched || r.Progress().HaveState):
				refetched = p
				r.Refetch()
			}
		})
	}
}

// Successors orders the other members as a ring that begins after self. So the lead reaches a
// working server even if several hang.
func Successors(self int, members []int) []int {
	members = slices.Sorted(slices.Values(members))
	at, _ := slices.BinarySearch(members, self)
	return slices.DeleteFunc(slices.Concat(members[at:], members[:at]), func(id int) bool { return id == self })
}

// probe asks the server unless it has answered somebody else.
func (s *Server) probe(r *replica.Replica, ask func() error, pause time.Duration) {
	for !r.Stopping() {
		if s.worked.Swap(false) || ask() == nil {
			s.answered.Store(true)
		}
		time.Sleep(pause)
	}
}

// Worked notes that the server has just answered a client, which saves the next probe.
func (s *Server) Worked() {
	if !s.worked.Load() {
		s.worked.Store(true)
	}
}

func (s *Server) noteSilence(hangs bool, timeout time.Duration) {
	if !hangs {
		s.hangs.Store(nil)
		return
	}
	why := fmt.Sprintf("%s hangs: no answer within server_timeout (%v); this replica does not lead until it answers",
		s.name(), timeout)
	s.hangs.Store(&why)
}

func (s *Server) noteEnd(p *process) {
	switch err := fmt.Errorf("%s ended: %v", s.name(), p.err); {
	case p.replaced.Load():
	case crashed(p.err):
		s.Discard(p.life, err)
	default:
		s.Fail(err)
	}
}

// crashed tells a server's own failure from an end that somebody asked for.
func crashed(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}
	status, _ := exit.Sys().(syscall.WaitStatus)
	asked := []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGINT}
	return !status.Signaled() || !slices.Contains(asked, status.Signal())
}

// Trouble says why this replica cannot lead; empty: its server works.
func (s *Server) Trouble() string {
	if err := s.Discarded(); err != nil {
		return err.Error() + "; this replica takes the state of another one"
	}
	if why := s.hangs.Load(); why != nil {
		return *why
	}
	return ""
}

// Life counts the server's processes. Read it before the work whose error may go to Discard.
func (s *Server) Life() int { return s.process.Load().life }

// Discard gives up the data of the server's process, unless that process was replaced already. The
// replica hands over, and fetches the state of another one. Any goroutine may call it.
func (s *Server) Discard(life int, why error) {
	if p := s.process.Load(); p.life == life && !s.Closing.Load() {
		p.discarded.CompareAndSwap(nil, &why)
	}
}

// Discarded says why the server's data was given up; nil: it was not. Such a server must not serve
// clients, nor give its state to a snapshot or another replica.
func (s *Server) Discarded() error {
	if why := s.process.Load().discarded.Load(); why != nil {
		return *why
	}
	return nil
}

// Renew replaces a discarded server by an empty one, and tells whether it did. The application
// calls it before it loads a state, and then connects again (Await).
func (s *Server) Renew() (renewed bool, err error) {
	s.starting.Lock()
	defer s.starting.Unlock()
	old := s.process.Load()
	if old.discarded.Load() == nil || s.Closing.Load() {
		return false, nil
	}
	old.replaced.Store(true)
	old.kill()
	return true, s.start(old.life + 1)
}
