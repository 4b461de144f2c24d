package week

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"time"

	"exchange/fix"
	"exchange/internal/cluster"
)

// Two clients begin their weekend with fills that have reached their hosts, but that they have not
// read. Their numbers are then reset, so on Monday the exchange must send those fills again.
//
// The drill itself moves each message of these connections, and counts messages instead of time. If
// a connection breaks early, the drill can miss a finding, but cannot cause one.

var (
	slowPart  = part{"SLOW", daily, leaves, "far behind with reading when its replica is stopped"}
	hastyPart = part{"HASTY", daily, leaves, "logs out while a fill is on its way, and reads no more"}
)

const (
	// The slow reader gets slowFills fills. After each, it sends slowBatches times slowBatch
	// requests, which exceeds the 4,096 messages after which a gateway wants a receipt. It reads
	// only slowRead messages for each batch.
	slowFills   = 5
	slowBatches = 10
	slowBatch   = 420
	slowRead    = 110
	// unreadPrice is above all other bids in the quiet instrument.
	unreadPrice = fridayPrice + 1_0000
)

// logOutUnread plays the client that logs out as QuickFIX does at the end of its session time.
func (w *week) logOutUnread(ctx context.Context, replica int) error {
	c, err := w.bidAndConnect(ctx, hastyPart, 1, replica)
	if err != nil {
		return err
	}
	defer c.abort()
	if err := c.fill(ctx); err != nil {
		return err
	}
	c.session.Logout(c.now())
	// On a slow network, the exchange has ended the connection before the client's close arrives.
	for !c.ended {
		c.fetch()
	}
	return nil
}

// stopUnderSlowReader stops a replica whose client keeps sending, but lags behind with reading.
func (w *week) stopUnderSlowReader(ctx context.Context, replica int) error {
	c, err := w.bidAndConnect(ctx, slowPart, slowFills, replica)
	if err != nil {
		return err
	}
	defer c.abort()
	for range slowFills {
		if err := c.fill(ctx); err != nil {
			return err
		}
		for range slowBatches {
			c.ping(slowBatch)
			c.read(slowRead)
		}
	}
	return w.stop(replica)
}

// steppedConn is a FIX connection on which a message's arrival and its reading are separate steps.
type steppedConn struct {
	client  *fixClient
	session *fix.Initiator
	socket  *tls.Conn
	// unread has the bytes that have arrived, but that the session has not been given.
	unread []byte
	pings  int
	ended  bool
}

// bidAndConnect lets a client that has left enter one more bid, and connects it again. It tries the
// given replica first.
func (w *week) bidAndConnect(ctx context.Context, p part, shares int64, replica int) (*steppedConn, error) {
	t := w.traders[slices.IndexFunc(w.traders, func(t *trader) bool { return t.part == p })]
	t.send(order{symbol: quiet.symbol, side: buy, timeInForce: tillCancelled, quantity: shares, price: unreadPrice})
	if err := t.arrive(ctx); err != nil {
		return nil, err
	}
	t.line.disconnect()
	t.away = true
	client, file := t.line.(*fixClient), w.cluster.Describe()
	c := &steppedConn{client: client, session: client.engine.(*ownEngine).session.Initiator}
	addresses := file.Addresses(cluster.Replica.FIXAddress)
	return c, t.explain(w.wait(ctx, "its last logon before the weekend", func() bool {
		address := addresses[(replica-1)%len(addresses)]
		replica++
		return c.logOn(address)
	}))
}

func (c *steppedConn) now() int64 { return c.client.t.w.now().UnixNano() }

// logOn reports whether the exchange has accepted a Logon at the address.
func (c *steppedConn) logOn(address string) bool {
	w := c.client.t.w
	socket, err := tls.DialWithDialer(&net.Dialer{Timeout: w.o.Patience}, "tcp", address, w.clientTLS)
	if err != nil {
		return false
	}
	c.socket, c.unread, c.ended = socket, nil, false
	c.session.Connect(c.now())
	for !c.ended && !c.session.Active() {
		c.fetch()
		c.read(len(c.unread))
	}
	if c.ended {
		c.abort()
	}
	return !c.ended
}

// fetch writes what the session has to send, and waits until more bytes have arrived.
func (c *steppedConn) fetch() {
	_ = c.socket.SetDeadline(time.Now().Add(c.client.t.w.o.Patience))
	written, writeErr := c.socket.Write(c.session.Bytes())
	c.session.Sent(written)
	var arrived [16 << 10]byte
	n, readErr := c.socket.Read(arrived[:])
	c.unread = append(c.unread, arrived[:n]...)
	c.ended = writeErr != nil || readErr != nil
}

// read gives the session up to the given number of messages. The session answers the TestRequests
// among them.
func (c *steppedConn) read(messages int) {
	for range messages {
		checksum := bytes.Index(c.unread, []byte(soh+"10="))
		end := checksum + len(soh+"10=000"+soh)
		if checksum < 0 || end > len(c.unread) {
			return
		}
		c.session.Receive(c.now(), c.unread[:end])
		c.unread = c.unread[end:]
		for _, r := range c.session.Received() {
			if !r.Duplicate {
				c.client.received(string(r.Raw))
			}
		}
	}
}

// ping sends TestRequests, and waits until the last answer has arrived.
func (c *steppedConn) ping(requests int) {
	var id []byte
	for range requests {
		c.pings++
		id = fmt.Appendf(nil, "112=unread-%d%s", c.pings, soh)
		c.session.Send(c.now(), "1", id)
	}
	for from := len(c.unread); !c.ended && !bytes.Contains(c.unread[from:], id); {
		c.fetch()
	}
}

// fill sells one share to the client, and waits until the report has arrived.
func (c *steppedConn) fill(ctx context.Context) error {
	seller := c.client.t.w.traders[0]
	seller.send(order{symbol: quiet.symbol, side: sell, timeInForce: immediate, quantity: 1, price: unreadPrice})
	if err := seller.answered(ctx); err != nil {
		return err
	}
	c.ping(1)
	return nil
}

// abort ends the connection with a TCP reset, as the kernel does for a socket with unread bytes.
func (c *steppedConn) abort() {
	raw := c.socket.NetConn().(*net.TCPConn)
	_ = raw.SetLinger(0)
	raw.Close()
	c.session.Hangup(c.now())
}
