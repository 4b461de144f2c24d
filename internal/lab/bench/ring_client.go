package bench

import (
	"context"
	"os"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/consensus/thread"
	"exchange/ouch"
	"exchange/ring"
)

// pollsBeforeYield is how often a ring is polled before other threads get the core. That takes
// longer than most answers. On a small machine the other side may be waiting for this very core.
const pollsBeforeYield = 1000

// polledConn is a ring whose reads and writes poll, as a client with a core of its own does.
type polledConn struct {
	*ring.Conn
	deadline time.Time
}

func dialRing(path string) (*pipeline, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	conn, err := ring.Dial(ctx, path)
	if err != nil {
		return nil, err
	}
	return newPipeline(&polledConn{Conn: conn}), nil
}

func (c *polledConn) SetDeadline(t time.Time) error {
	c.deadline = t
	return nil
}

func (c *polledConn) Read(b []byte) (n int, err error) {
	for polls := 1; n == 0 && err == nil; polls++ {
		n, err = c.TryRead(b)
		if n == 0 && err == nil {
			err = c.pause(polls)
		}
	}
	return n, err
}

func (c *polledConn) Write(b []byte) (written int, err error) {
	for polls := 1; written < len(b) && err == nil; polls++ {
		var n int
		n, err = c.TryWrite(b[written:])
		written += n
		if n == 0 && err == nil {
			err = c.pause(polls)
		}
	}
	return written, err
}

func (c *polledConn) pause(polls int) error {
	if polls%pollsBeforeYield != 0 {
		return nil
	}
	if time.Now().After(c.deadline) {
		return os.ErrDeadlineExceeded
	}
	thread.Yield()
	return nil
}

// restingDeep is how many orders of a mix rest below the best price.
const restingDeep = 500

// orderMix makes the requests of a client that also cancels and trades. Of four requests one rests
// deep in the book, one cancels the oldest of those, one rests at the top, and one trades with
// that.
type orderMix struct {
	*ouchClient
	made           int
	deep           [restingDeep + 1]uint32 // the numbers of the deep orders, in a circle
	oldest, newest int
}

// dialOUCHRing is dialOUCH through shared memory, for a client with an orderMix.
func dialOUCHRing(f *cluster.File, account string) (*ouchClient, error) {
	c, err := dialOUCHAt(f.Addresses(cluster.Replica.OUCHRingAddress), f, account)
	if err != nil {
		return nil, err
	}
	mix := &orderMix{ouchClient: c}
	c.request = mix.request
	c.cancelAll = mix.begin
	return c, nil
}

// begin cancels all orders, and fills the book again.
func (m *orderMix) begin() error {
	*m = orderMix{ouchClient: m.ouchClient}
	err := m.massCancel()
	for m.newest < restingDeep && err == nil {
		err = m.ask(m.enterDeep(nil), m.answers)
	}
	return err
}

var mixedOrder = ouchOrder(symbols[0], 1000)

func (m *orderMix) request(dst []byte) []byte {
	q, step := mixedOrder, m.made%4
	m.made++
	switch step {
	case 0:
		return m.enterDeep(dst)
	case 1:
		number := m.deep[m.oldest%len(m.deep)]
		m.oldest++
		return m.cancel(dst, uint64(number))
	case 3:
		q.Side = ouch.SideSell
	}
	return m.enter(dst, q)
}

func (m *orderMix) enterDeep(dst []byte) []byte {
	q := mixedOrder
	q.Price = 100 * (500 + m.next*37%256)
	m.deep[m.newest%len(m.deep)] = uint32(m.next)
	m.newest++
	return m.enter(dst, q)
}
