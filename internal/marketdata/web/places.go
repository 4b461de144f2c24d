package web

import (
	"errors"
	"fmt"
	"time"

	"exchange/internal/marketdata/ws"
)

// The setting web.max_connections limits the number of admitted WebSocket clients. Readers of
// public data must not lock a participant out of its private channel, but only a client's first
// message shows whether it has an API key. So a client that arrives at the limit is put on standby:
// it stays connected, without being admitted, until its first message. If that message
// authenticates the client, it replaces another client. Otherwise it is refused. A server without a
// private channel refuses the client at once.

// standbyTime is how long a client that arrived at the connection limit may take to send its first
// message.
const standbyTime = time.Second

var errBroken = errors.New("the replica is stopping, or cannot show the market: try another one")

// noRoom returns the error message and the close frame for a refused client.
func noRoom(why error) []byte {
	return ws.AppendClose(ws.AppendError(nil, "no connection is possible now", why.Error()), ws.CloseGoingAway, "too many")
}

// add admits a new client. At a connection limit, it may instead let the client wait on standby,
// until its first message shows whether it has an API key. It returns an error if the client is
// refused.
func (w *market) add(c *client) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	from := addressOf(c.raw.RemoteAddr())
	switch all, own := w.places.Full(from); {
	case w.broken != nil:
		return errBroken
	case all:
		c.full = fmt.Errorf("too many connections: web.max_connections is %d; try another replica", w.cfg.MaxConnections)
	case own:
		c.full = fmt.Errorf("too many connections of your address: web.max_connections_per_address is %d",
			w.cfg.MaxPerAddress)
	default:
		w.place(c, "")
		return nil
	}
	if w.Private == nil {
		return c.full
	}
	c.slot = w.standby.Enter(from, c.giveWay)
	return nil
}

// place admits a client. If a connection limit is reached, another client is disconnected to make
// room. The parameter holder says who the client has authenticated as, and is empty for an
// anonymous client. The caller holds mu.
func (w *market) place(c *client, holder string) {
	c.slot = w.places.EnterAs(holder, addressOf(c.raw.RemoteAddr()), c.giveWay)
	c.full = nil
	w.clients[c] = struct{}{}
	signal(w.wake)
}

// identify records that the client has authenticated as holder. If the client was waiting at a
// connection limit, identify admits it in place of another client. It returns false if a waiting
// client cannot be admitted, because the market is no longer served.
func (w *market) identify(c *client, holder string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case c.full == nil:
		c.slot.Identify(holder)
	case w.broken != nil:
		return false
	default:
		c.slot.Leave()
		w.place(c, holder)
	}
	return true
}

// giveWayTime is how long a client that must make room for another has to receive the reason,
// before its socket is closed.
const giveWayTime = 20 * time.Millisecond

// giveWay disconnects a client to make room for another client.
func (c *client) giveWay() {
	c.fail("too many connections", "another client has taken this connection's place: continue at another replica "+
		"with from_sequence", ws.CloseGoingAway)
	if conn := portConnOf(c.raw); conn != nil {
		time.AfterFunc(giveWayTime, func() { _ = conn.cut() })
	}
}
