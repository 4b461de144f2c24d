// Package behind runs the unmodified server behind a replica. Only this process uses it, over a
// socket in a directory of its own, and it ends with this process. watch.go says what happens
// when the server fails.
package behind

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
)

// SocketName is the name of the socket that the server must open in its working directory.
const SocketName = "server.sock"

// Server is a running server.
type Server struct {
	Dir    string // its working directory, which is removed at the end
	Socket string // where this process finds its socket

	Replica atomic.Pointer[replica.Replica] // in front of it; nil until the application is attached
	Closing atomic.Bool                     // the application closes, so the server's end is no failure

	program string
	args    []string
	input   []byte
	log     io.Writer
	opened  *os.File // the directory, if the socket is found by it

	starting sync.Mutex // held while a process is replaced or stopped
	process  atomic.Pointer[process]
	worked   atomic.Bool // it answered a client since the last probe
	answered atomic.Bool // it worked since the watch looked last
	hangs    atomic.Pointer[string]
}

// process is one life of a server.
type process struct {
	life      int
	cmd       *exec.Cmd
	ended     chan struct{} // closed when it has ended, with err
	err       error
	discarded atomic.Pointer[error]
	replaced  atomic.Bool // Renew ends it
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.ended
}

// Find returns the path of a program; install says how to get it, setting which setting names it.
func Find(program, install, setting string) (string, error) {
	path, err := exec.LookPath(program)
	if errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("%s is not on PATH: install it (%s), or set %s to its path", program, install, setting)
	}
	if err != nil {
		return "", fmt.Errorf("%w; set %s to the path of the program", err, setting)
	}
	return path, nil
}

// Start runs a program in the directory, which is emptied before.
func Start(dir string, log io.Writer, input io.Reader, program string, args ...string) (*Server, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(dir); err != nil { // what a killed predecessor left
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	s := &Server{Dir: dir, program: program, args: args, log: log}
	if input != nil {
		s.input, err = io.ReadAll(input)
		if err != nil {
			return nil, err
		}
	}
	if err = s.findSocket(); err == nil {
		err = s.start(1)
	}
	if err != nil {
		s.clean()
		return nil, fmt.Errorf("start %s: %w", program, err)
	}
	return s, nil
}

func (s *Server) start(life int) error {
	p := &process{life: life, cmd: exec.Command(s.program, s.args...), ended: make(chan struct{})}
	p.cmd.Dir, p.cmd.Stdin, p.cmd.Stdout, p.cmd.Stderr = s.Dir, bytes.NewReader(s.input), s.log, s.log
	err := p.run()
	if err == nil {
		s.process.Store(p)
	}
	return err
}

func (s *Server) name() string { return filepath.Base(s.program) }

// startPatience bounds the wait for a started server.
const startPatience = 10 * time.Second

// Await calls connect until it succeeds, since the server may still be starting.
func (s *Server) Await(connect func() error) error {
	for until := time.Now().Add(startPatience); ; time.Sleep(5 * time.Millisecond) {
		err := connect()
		if err == nil {
			return nil
		}
		p := s.process.Load()
		select {
		case <-p.ended:
			return fmt.Errorf("%s has ended (%v): its last lines in the log say why", s.program, p.err)
		default:
		}
		if time.Now().After(until) {
			return fmt.Errorf("%s does not answer after %v: %w", s.program, startPatience, err)
		}
	}
}

// Wake wakes the replica's loop.
func (s *Server) Wake() {
	if r := s.Replica.Load(); r != nil {
		r.Wake()
	}
}

// Fail ends the replica: its server cannot follow any more, and the others continue. At the next
// start it takes their state.
func (s *Server) Fail(err error) {
	if r := s.Replica.Load(); r != nil && !s.Closing.Load() {
		r.Fail(err)
	}
}

// PID is the server's process.
func (s *Server) PID() int { return s.process.Load().cmd.Process.Pid }

// Stop ends the process and removes its directory.
func (s *Server) Stop() {
	s.Closing.Store(true)
	s.starting.Lock()
	defer s.starting.Unlock()
	s.process.Load().kill()
	s.clean()
}

func (s *Server) clean() {
	if s.opened != nil {
		s.opened.Close()
	}
	_ = os.RemoveAll(s.Dir)
}
