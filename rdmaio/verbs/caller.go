//go:build verbs && linux && cgo

package verbs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"

	"exchange/internal/names"
)

// caller goes to one peer's host: it asks for gates on behalf of the owner loop, and finds out
// whether the peer lives.
//
// A connection that breaks proves nothing. But when the peer's system then says that nobody listens
// at the address where we had met it, the process is gone: it listens for as long as it lives. A
// system that does not answer says nothing.
type caller struct {
	owner   *Provider
	peer    *peer
	ctx     context.Context // ends with the provider, or when the peer gets another address
	address string
	met     uint64 // incarnation that answered last
	at      string // and the address at which it did
}

func (c *caller) run() {
	pause := dialPause
	for c.ctx.Err() == nil {
		greeted, err := c.call()
		if greeted {
			pause = dialPause
		} else if errors.Is(err, syscall.ECONNREFUSED) {
			if c.met != 0 && c.refusedWhereMet() {
				c.peer.die(c.met)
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

// refusedWhereMet asks at the very address where the peer was met. A name may stand for several,
// and those where it does not listen say nothing.
func (c *caller) refusedWhereMet() bool {
	conn, err := c.owner.dialer.DialContext(c.ctx, "tcp", c.at)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// errNobody: the peer's system answers for a process that is not there.
var errNobody = errors.New("no process listens at this address: it is not running")

// call reaches the peer, exchanges greetings, and converses until the connection ends.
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
	if err := conn.SetDeadline(time.Now().Add(dialTimeout)); err != nil {
		return err
	}
	hello := greeting{kind: kindHello, from: o.cfg.Local, to: c.peer.id, incarnation: o.cfg.Incarnation, cluster: o.cluster, why: o.cfg.clusterID()}
	f := hello.encode()
	if _, err := conn.Write(f[:]); err != nil {
		return err
	}
	f, err := readFrame(conn)
	if err != nil {
		return fmt.Errorf("it accepted the connection but does not answer: %w", err)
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
	if err := c.peer.meet(g.incarnation); err != nil {
		return err
	}
	c.met, c.at = g.incarnation, conn.RemoteAddr().String()
	return conn.SetDeadline(time.Time{})
}

// converse asks and listens until the connection breaks.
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
		c.peer.hear(c.met, &m)
	}
}
