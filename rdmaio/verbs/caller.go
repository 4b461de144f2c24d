//go:build verbs && linux && cgo

package verbs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"exchange/internal/handshake"
	"exchange/internal/names"
)

// caller is the goroutine that keeps a TCP connection to one peer. Over that connection, it asks
// the peer for RDMA queue pairs to connect to (see the type gate). It also detects the peer's
// death.
//
// A broken connection alone does not prove a death, and neither does a host that is silent. But a
// process listens as long as it lives. So if its host refuses a connection to the address where it
// was listening, the process is dead.
type caller struct {
	owner   *Provider
	peer    *peer
	ctx     context.Context // cancelled by Close, and when the peer's address changes
	address string
	met     uint64 // the incarnation that answered last, or 0
	at      string // the IP address and port at which it answered
	// patience is how long the next greeting may take. It grows while the peer accepts connections
	// but answers late.
	patience time.Duration
}

func (c *caller) run() {
	pause := dialPause
	c.patience = handshake.Short
	for c.ctx.Err() == nil {
		greeted, err := c.call()
		if err == errNoAnswer {
			c.patience = handshake.Longer(c.patience)
		} else {
			c.patience = handshake.Short
		}
		if greeted {
			pause = dialPause
		} else if errors.Is(err, syscall.ECONNREFUSED) {
			if c.met != 0 && c.refusedWhereMet() {
				c.peer.markDead(c.met)
				c.met = 0
			}
			err = errNobody
		}
		if c.ctx.Err() != nil {
			return
		}
		c.peer.setProblem(err)
		select {
		case <-time.After(pause):
		case <-c.ctx.Done():
		}
		pause = min(2*pause, maxPause)
	}
}

// refusedWhereMet reports whether a connection is refused at the exact address where the peer last
// answered. A host name may have several addresses, and a refusal at another address proves
// nothing.
func (c *caller) refusedWhereMet() bool {
	conn, err := c.owner.dialer.DialContext(c.ctx, "tcp", c.at)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// errNobody means that the peer's host refused the connection, so the peer is not running.
var errNobody = errors.New("no process listens at this address: it is not running")

// errNoAnswer leaves out the socket's error. That error names another port at each attempt, so the
// log would repeat it for as long as a starting peer replays its journal.
var errNoAnswer = errors.New("it accepted the connection but does not answer")

// call connects to the peer, exchanges greetings, and serves the connection until it ends. greeted
// is true if the greetings succeeded.
func (c *caller) call() (greeted bool, err error) {
	conn, err := names.Dial(c.ctx, &c.owner.dialer, c.address)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	defer context.AfterFunc(c.ctx, func() { conn.Close() })()
	if err := c.greet(conn); err != nil {
		return false, err
	}
	return true, c.converse(conn)
}

func (c *caller) greet(conn net.Conn) error {
	o := c.owner
	if err := conn.SetDeadline(time.Now().Add(c.patience)); err != nil {
		return err
	}
	hello := greeting{
		kind: kindHello, from: o.cfg.Local, to: c.peer.id, incarnation: o.cfg.Incarnation,
		cluster: o.cluster, why: o.cfg.clusterID(),
	}
	f := hello.encode()
	if _, err := conn.Write(f[:]); err != nil {
		return err
	}
	f, err := readFrame(conn)
	if err != nil {
		return errNoAnswer
	}
	g, err := f.greeting()
	switch {
	case err != nil:
		return err
	case g.kind == kindRefusal:
		return fmt.Errorf("it refused the connection: %s", g.why)
	case g.kind != kindWelcome || g.from != c.peer.id || g.cluster != o.cluster:
		return errOtherProgram
	}
	if err := c.peer.recordIncarnation(g.incarnation); err != nil {
		return err
	}
	c.met, c.at = g.incarnation, conn.RemoteAddr().String()
	return conn.SetDeadline(time.Time{})
}

// converse sends this process's requests to connect queue pairs as they become due, while another
// goroutine reads the peer's messages. It returns when the connection breaks.
func (c *caller) converse(conn net.Conn) error {
	c.peer.setProblem(nil)
	c.peer.askAgain()
	broken := make(chan error, 1)
	go func() { broken <- c.listen(conn) }()
	for {
		questions, wait := c.peer.due(time.Now())
		for i := range questions {
			f := questions[i].encode()
			_ = conn.SetWriteDeadline(time.Now().Add(dialTimeout))
			if _, err := conn.Write(f[:]); err != nil {
				conn.Close()
				return errors.Join(err, <-broken)
			}
		}
		select {
		case <-c.peer.wake:
		case <-time.After(wait):
		case err := <-broken:
			return fmt.Errorf("connection lost: %w", err)
		}
	}
}

func (c *caller) listen(conn net.Conn) error {
	for {
		f, err := readFrame(conn)
		if err != nil {
			return err
		}
		m, err := f.message()
		if err != nil {
			return err
		}
		if m.kind == kindAdmitted && !c.peer.resolve(&m) {
			m.kind = kindNotYet
		}
		c.peer.handleMessage(c.met, &m)
	}
}
