package web

import (
	"errors"
	"fmt"
	"time"

	"exchange/marketdata/ws"
)

// A WebSocket client needs a place among web.max_connections. Readers of public data must not keep
// a firm from its channel user, and only a client's first message shows whether it has a key. So a
// client that finds no place is on standby for that message. With a right it takes the place of
// another client, and otherwise it is refused.

// standbyTime is how long a client on standby may take for its first message.
const standbyTime = time.Second

var errBroken = errors.New("the replica is stopping, or cannot show the market: try another one")

// noRoom is the last that a refused client gets.
func noRoom(why error) []byte {
	return ws.AppendClose(ws.AppendError(nil, "no connection is possible now", why.Error()), ws.CloseGoingAway, "too many")
}

// add gives a new client a place or puts it on standby, or returns why it is refused.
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

// place makes a connection a client. The mutex is held.
func (w *market) place(c *client, holder string) {
	c.slot, c.full = w.places.EnterAs(holder, addressOf(c.raw.RemoteAddr()), c.giveWay), nil
	w.clients[c] = struct{}{}
	signal(w.wake)
}

// identify is Connection.Identify.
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

// giveWayTime is how long a client whose place is taken has to read why.
const giveWayTime = 20 * time.Millisecond

// giveWay ends a connection whose place another client has taken.
func (c *client) giveWay() {
	c.fail("too many connections", "another client has taken this connection's place: continue at another replica "+
		"with from_sequence", ws.CloseGoingAway)
	if conn := portConnOf(c.raw); conn != nil {
		time.AfterFunc(giveWayTime, func() { _ = conn.cut() })
	}
}
