package publish

import (
	"net"
	"sync"
)

// port is a TCP port that stays open from one feed session to the next, so that no connection is
// refused at a rollover. The server of each session accepts through a listener of its own.
type port struct {
	net.Listener
	accepted  chan accepted
	closed    chan struct{}
	accepting sync.Once
}

type accepted struct {
	conn net.Conn
	err  error
}

func keepOpen(listeners []net.Listener) (all []*port) {
	for _, l := range listeners {
		all = append(all, &port{Listener: l, accepted: make(chan accepted), closed: make(chan struct{})})
	}
	return all
}

// accept hands each connection to the session that accepts next, until the port is closed.
func (p *port) accept() {
	for {
		conn, err := p.Listener.Accept()
		select {
		case p.accepted <- accepted{conn, err}:
		case <-p.closed:
			if err == nil {
				conn.Close()
			}
			return
		}
	}
}

// close closes the port for good. The listeners of all sessions must be closed.
func (p *port) close() {
	close(p.closed)
	p.Listener.Close()
}

// sessionListener is one session's use of a port. Its Close leaves the port open.
type sessionListener struct {
	*port
	ended  chan struct{}
	ending sync.Once
}

func listenersOf(ports []*port) (all []net.Listener) {
	for _, p := range ports {
		all = append(all, &sessionListener{port: p, ended: make(chan struct{})})
	}
	return all
}

func (l *sessionListener) Accept() (net.Conn, error) {
	l.accepting.Do(func() { go l.accept() })
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.ended:
		return nil, net.ErrClosed
	}
}

func (l *sessionListener) Close() error {
	l.ending.Do(func() { close(l.ended) })
	return nil
}
