package replica

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"exchange/consensus"
)

// This file applies if the members do not pass their clients' commands to the leader through
// Streams. Then only the leader serves clients. A connection takes these steps:
//
//  1. Serve accepts the connection, unless the limit is reached (clients_limit.go).
//  2. The leader passes the connection to the application's serve function.
//  3. A follower either closes the connection, or forwards it to /v1/client at the leader, where
//     Handler serves it.
//  4. When the leadership ends, Dismiss closes the served connections, and the clients reconnect.

// ErrNotLeader means that this replica is not the leader, so the command was not executed.
var ErrNotLeader = consensus.ErrNotLeader

// Clients holds the connections that a replica serves while it leads. A Service creates its own
// Clients. An Application calls Admit when it can answer as the leader, and Dismiss when its
// leadership ends.
type Clients struct {
	replica *Replica
	limiter connectionLimiter
	mu      sync.Mutex
	open    bool
	opens   chan struct{} // a channel that is closed while clients are admitted
	served  map[io.Closer]struct{}

	intercept func(conn net.Conn, pass func(net.Conn)) // nil unless Intercept was called
}

// NewClients returns the Clients for an Application that runs on r.
func NewClients(r *Replica) *Clients {
	c := &Clients{replica: r, opens: make(chan struct{}), served: map[io.Closer]struct{}{}}
	c.Limit(ClientLimit{})
	return c
}

// Admit starts to serve clients. Any goroutine may call it.
func (c *Clients) Admit() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.open {
		c.open = true
		close(c.opens)
	}
}

// admits reports whether clients are admitted. If they are not, it waits for Admit until the
// timeout.
func (c *Clients) admits(timeout time.Duration) bool {
	c.mu.Lock()
	open, opens := c.open, c.opens
	c.mu.Unlock()
	if open || timeout == 0 {
		return open
	}
	select {
	case <-opens:
		return true
	case <-time.After(timeout):
		return false
	}
}

// admitTimeout is how long a connection waits at a new leader that is not ready yet. After that
// time, the leader is looked up again.
const admitTimeout = 20 * time.Millisecond

// Dismiss stops serving clients and closes their connections, so that they connect to the next
// leader. Any goroutine may call it.
func (c *Clients) Dismiss() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open {
		c.open, c.opens = false, make(chan struct{})
	}
	for conn := range c.served {
		conn.Close()
	}
}

// serve calls f with the connection, and closes the connection afterwards. If clients are not
// admitted, it returns false and leaves the connection open.
func (c *Clients) serve(conn net.Conn, f func(net.Conn)) bool {
	c.mu.Lock()
	open := c.open
	if open {
		c.served[conn] = struct{}{}
	}
	c.mu.Unlock()
	if !open {
		return false
	}
	defer func() {
		c.mu.Lock()
		delete(c.served, conn)
		c.mu.Unlock()
		conn.Close()
	}()
	f(conn)
	return true
}

// AtFollower says what a follower does with a client's connection.
type AtFollower uint8

const (
	// Forward forwards the connection to the leader.
	Forward AtFollower = iota
	// Refuse closes the connection, so that the client tries another replica.
	Refuse
)

// ServeClients accepts connections until the listener is closed. While this replica leads, it calls
// serve for each connection in a new goroutine. A connection is closed when serve returns, or when
// the leadership ends. If followers forward connections, every member must also serve Handler, with
// the same serve function.
func (s *Service) ServeClients(l net.Listener, follower AtFollower, serve func(net.Conn)) error {
	return s.clients.Serve(l, follower, serve)
}

// Handler returns the HTTP handler for this member's address Member.State. It answers the requests
// of other replicas (Replica.Handler), and calls serve for each client that a follower forwards.
func (s *Service) Handler(serve func(net.Conn)) http.Handler { return s.clients.Handler(serve) }

// acceptPause is the wait after a connection could not be accepted.
const acceptPause = 10 * time.Millisecond

// Serve accepts client connections until the listener is closed, as Service.ServeClients describes.
// It is meant for an Application that does not use a Service.
func (c *Clients) Serve(l net.Listener, follower AtFollower, serve func(net.Conn)) error {
	pass := func(conn net.Conn) {
		for !c.serve(conn, serve) && follower == Forward {
			if c.replica.forward(conn) != errLeadsHere {
				break // the forwarding has ended, or no leader took the connection
			}
			c.admits(admitTimeout)
		}
	}
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		// Most likely the process has no free file descriptor. Other connections will close soon,
		// so try again.
		if err != nil {
			time.Sleep(acceptPause)
			continue
		}
		if !c.limiter.take(conn) {
			continue
		}
		go func() {
			defer c.limiter.leave()
			defer conn.Close()
			if c.intercept == nil {
				pass(conn)
			} else {
				c.intercept(conn, pass)
			}
		}()
	}
}

// Intercept makes Serve call f for each accepted connection, at the leader and at followers. f may
// answer the client itself. It may also call its argument pass, which handles the connection as
// Serve would without Intercept. Call Intercept before Serve.
func (c *Clients) Intercept(f func(conn net.Conn, pass func(net.Conn))) { c.intercept = f }

// Handler returns the HTTP handler for requests of other replicas and for forwarded clients, as
// Service.Handler describes. It is meant for an Application that does not use a Service.
func (c *Clients) Handler(serve func(net.Conn)) http.Handler {
	inner, open := c.replica.Handler(), new(openMembers)
	forwarded := c.replica.guard(c.forwardedClients(serve), func() bool {
		return open.exist(c.replica.cfg, c.replica.Members().Members)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.URL.Path == "/v1/client" {
			forwarded.ServeHTTP(w, q)
		} else {
			inner.ServeHTTP(w, q)
		}
	})
}

// forwardedClients returns the handler that serves the connections which followers forward to this
// replica.
func (c *Clients) forwardedClients(serve func(net.Conn)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		timeout := time.Duration(0)
		if c.replica.Status().Leader == c.replica.cfg.ID {
			timeout = admitTimeout
		}
		hijacker, can := w.(http.Hijacker)
		if !c.admits(timeout) || !can || q.Header.Get("Upgrade") != "client" {
			http.Error(w, ErrNotLeader.Error(), http.StatusServiceUnavailable)
			return
		}
		conn, in, err := hijacker.Hijack()
		if err != nil {
			return
		}
		_, err = fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: client\r\n\r\n")
		if err != nil || in.Reader.Buffered() > 0 {
			conn.Close()
			return
		}
		if !c.limiter.take(conn) {
			return
		}
		defer c.limiter.leave()
		if !c.serve(conn, serve) {
			conn.Close()
		}
	})
}
