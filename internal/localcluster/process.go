package localcluster

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"exchange/internal/consensus/ending"
)

// Command says how to run a replica.
type Command struct {
	Program string // "": this program
	Args    []string
	Env     []string // beside the caller's variables
	Log     string   // the file that its output is appended to
	// SameSession leaves the replica in the caller's session. Linux shares the processors between
	// sessions first, so a replica with its own session has as much as a service has, whatever else
	// was started from the same terminal.
	SameSession bool
	// Within, unless nil, is given the function that starts the process, and calls it in the
	// replica's own network.
	Within func(start func() error) error
}

// Process is one start of one replica.
type Process struct {
	ID     int
	cmd    *exec.Cmd
	leash  io.WriteCloser // the replica ends when this is closed, so none outlives a killed parent
	exited chan struct{}
}

// Start runs the command as the replica with the given id.
func (c Command) Start(id int) (_ *Process, err error) {
	if c.Program == "" {
		c.Program, err = os.Executable()
		if err != nil {
			return nil, err
		}
	}
	out, err := os.OpenFile(c.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	p := &Process{ID: id, cmd: exec.Command(c.Program, c.Args...), exited: make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr, p.cmd.Env = out, out, append(os.Environ(), c.Env...)
	// A Ctrl-C at the terminal goes to the parent alone, which then stops the replicas in order.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: !c.SameSession, Setpgid: c.SameSession}
	continueAtParentsDeath(p.cmd.SysProcAttr)
	p.leash, err = p.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	started := make(chan error)
	go p.run(c.Within, started)
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start replica %d: %w", id, err)
	}
	return p, nil
}

// run starts the process and waits for its end. It keeps its thread meanwhile, because the kernel
// takes the end of that thread for the death of the parent.
func (p *Process) run(within func(start func() error) error, started chan<- error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if within == nil {
		within = func(start func() error) error { return start() }
	}
	err := within(p.cmd.Start)
	started <- err
	if err == nil {
		_ = p.cmd.Wait() // State has the outcome
		close(p.exited)
	}
}

// Signal sends a signal to the process.
func (p *Process) Signal(s syscall.Signal) error { return p.cmd.Process.Signal(s) }

// PID is the id of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Exited is closed when the process has ended.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Alive tells whether the process has not ended yet.
func (p *Process) Alive() bool { return !closed(p.exited) }

// State waits until the process has ended, and returns how it ended.
func (p *Process) State() *os.ProcessState {
	<-p.exited
	return p.cmd.ProcessState
}

// Stop asks the process to end, and kills it if it still runs after the timeout.
func (p *Process) Stop(timeout time.Duration) {
	_ = p.cmd.Process.Signal(syscall.SIGCONT) // a drill may have paused it
	_ = p.cmd.Process.Signal(syscall.SIGTERM)
	p.leash.Close()
	select {
	case <-p.exited:
	case <-time.After(timeout):
		_ = p.cmd.Process.Kill()
		<-p.exited
	}
	p.AwaitPorts()
}

// AwaitPorts waits until the ports of a process that has ended are free.
func (p *Process) AwaitPorts() { ending.Await(p.PID()) }

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
