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

// ErrNotLeader: this replica is not the leader; the command was not executed.
var ErrNotLeader = consensus.ErrNotLeader

// Clients are the connections that a replica serves while it leads. A Service has its own; an
// Application calls Admit when it can answer, and Dismiss when it no longer leads.
type Clients struct {
	replica *Replica
	places  places
	mu      sync.Mutex
	open    bool
	opens   chan struct{} // closed while open is true
	served  map[io.Closer]struct{}

	intercept func(conn net.Conn, pass func(net.Conn)) // nil: there is none
}

// NewClients is for the clients of an Application that runs on the replica.
func NewClients(r *Replica) *Clients {
	c := &Clients{replica: r, opens: make(chan struct{}), served: map[io.Closer]struct{}{}}
	c.Limit(ClientLimit{})
	return c
}

// Admit serves clients from now on. Any goroutine may call it.
func (c *Clients) Admit() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.open {
		c.open = true
		close(c.opens)
	}
}

// admits waits at most so long until clients are admitted, and tells whether they are.
func (c *Clients) admits(patience time.Duration) bool {
	c.mu.Lock()
	open, opens := c.open, c.opens
	c.mu.Unlock()
	if open || patience == 0 {
		return open
	}
	select {
	case <-opens:
		return true
	case <-time.After(patience):
		return false
	}
}

// admitPatience is how long a client waits at a new leader that is not ready yet, before the leader
// is looked for again.
const admitPatience = 20 * time.Millisecond

// Dismiss closes all connections: the clients connect to the next leader. Any goroutine may call
// it.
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

// serve runs f with the connection, if clients are admitted.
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
	// Forward forwards it to the leader.
	Forward AtFollower = iota
	// Refuse closes the connection: the client tries another replica.
	Refuse
)

// ServeClients gives clients that connect to the listener to serve while this replica leads; it
// ends when the listener is closed. Connections are closed when serve returns, and when the lead
// ends. Members whose followers forward serve handler's /v1/client with the same function.
func (s *Service) ServeClients(l net.Listener, follower AtFollower, serve func(net.Conn)) error {
	return s.clients.Serve(l, follower, serve)
}

// Handler answers what other replicas ask (Replica.Handler), and serves clients that they pass on.
func (s *Service) Handler(serve func(net.Conn)) http.Handler { return s.clients.Handler(serve) }

// acceptPause is the wait after a connection could not be accepted.
const acceptPause = 10 * time.Millisecond

// Serve is Service.ServeClients for an Application.
func (c *Clients) Serve(l net.Listener, follower AtFollower, serve func(net.Conn)) error {
	pass := func(conn net.Conn) {
		for !c.serve(conn, serve) && follower == Forward {
			if c.replica.forward(conn) != errLeadsHere {
				break // if no leader took it, it is closed without an answer
			}
			c.admits(admitPatience)
		}
	}
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		if err != nil { // no files, most likely: others are closed soon
			time.Sleep(acceptPause)
			continue
		}
		if !c.places.take(conn) {
			continue
		}
		go func() {
			defer c.places.leave()
			defer conn.Close()
			if c.intercept == nil {
				pass(conn)
			} else {
				c.intercept(conn, pass)
			}
		}()
	}
}

// Intercept gives f each connection that Serve accepts, at the leader and at followers. f may
// answer the client itself, or call pass, which serves or forwards a connection until that ends.
// Call Intercept before Serve.
func (c *Clients) Intercept(f func(conn net.Conn, pass func(net.Conn))) { c.intercept = f }

// Handler is Service.Handler for an Application.
func (c *Clients) Handler(serve func(net.Conn)) http.Handler {
	inner, open := c.replica.Handler(), new(openMembers)
	forwarded := c.replica.guard(c.forwardedClients(serve), func() bool { return open.exist(c.replica.cfg, c.replica.Members().Members) })
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if q.URL.Path == "/v1/client" {
			forwarded.ServeHTTP(w, q)
		} else {
			inner.ServeHTTP(w, q)
		}
	})
}

// forwardedClients serves the clients that followers pass on.
func (c *Clients) forwardedClients(serve func(net.Conn)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		patience := time.Duration(0)
		if c.replica.Status().Leader == c.replica.cfg.ID {
			patience = admitPatience
		}
		hijacker, can := w.(http.Hijacker)
		if !c.admits(patience) || !can || q.Header.Get("Upgrade") != "client" {
			http.Error(w, ErrNotLeader.Error(), http.StatusServiceUnavailable)
			return
		}
		conn, in, err := hijacker.Hijack()
		if err != nil {
			return
		}
		if _, err := fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: client\r\n\r\n"); err != nil || in.Reader.Buffered() > 0 {
			conn.Close()
			return
		}
		if !c.places.take(conn) {
			return
		}
		defer c.places.leave()
		if !c.serve(conn, serve) {
			conn.Close()
		}
	})
}
