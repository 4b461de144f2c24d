//go:build !linux

package behind

import (
	"fmt"
	"path/filepath"
)

// run starts the process. It continues when this one is killed: end it by hand then.
func (p *process) run() error {
	if err := p.cmd.Start(); err != nil {
		return err
	}
	go func() {
		p.err = p.cmd.Wait()
		close(p.ended)
	}()
	return nil
}

// maxSocketPath is what the system allows for the path of a socket.
const maxSocketPath = 100

func (s *Server) findSocket() error {
	s.Socket = filepath.Join(s.Dir, SocketName)
	if len(s.Socket) > maxSocketPath {
		return fmt.Errorf("the path %s is too long for a socket (%d bytes at most): set dir to a shorter one", s.Socket, maxSocketPath)
	}
	return nil
}
