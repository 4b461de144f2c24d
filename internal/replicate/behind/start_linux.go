package behind

import (
	"fmt"
	"os"
	"runtime"
	"syscall"
)

// run starts the process. The system ends it when this one ends, however that happens.
func (p *process) run() error {
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // the signal comes when this thread ends
		defer runtime.UnlockOSThread()
		p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
		err := p.cmd.Start()
		started <- err
		if err == nil {
			p.err = p.cmd.Wait()
			close(p.ended)
		}
	}()
	return <-started
}

// findSocket gives the socket a short path, since the system allows only 107 bytes.
func (s *Server) findSocket() (err error) {
	s.opened, err = os.Open(s.Dir)
	if err == nil {
		s.Socket = fmt.Sprintf("/proc/self/fd/%d/%s", s.opened.Fd(), SocketName)
	}
	return err
}
