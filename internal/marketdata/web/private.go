package web

import (
	"crypto/tls"
	"time"

	"exchange/internal/marketdata/ws"
)

// PrivateChannel is a channel that needs a login. Source.Private creates one for each WebSocket
// connection. The connection's reader calls its methods, one at a time.
type PrivateChannel interface {
	// Request gets each of the client's messages before the public channels do. It returns the part
	// of the message that is meant for the public channels, or nil if there is none. It also
	// reports whether the client is now subscribed to the private channel.
	Request(message []byte) (rest []byte, subscribed bool)
	// Close is called when the connection has ended.
	Close()
}

// Connection is a PrivateChannel's handle on its WebSocket connection. Any goroutine may call its
// methods, except Identify.
type Connection struct{ c *client }

// roomPause is how long Send sleeps before it checks again for room in the queue.
const roomPause = 2 * time.Millisecond

// Send queues frames for the client. If the queue would become more than half full, it first waits
// for room. It does not wait if the queue has nothing but a snapshot or a replay, or is empty. It
// returns false if the connection is ending.
func (p Connection) Send(frames []byte) bool {
	for c := p.c; ; time.Sleep(roomPause) {
		c.mu.Lock()
		over := c.closing || c.closed
		room := c.queued <= c.given || c.queued+len(frames) <= c.feed.cfg.MaxQueueBytes/2
		c.mu.Unlock()
		if over || room {
			c.send(frames)
			return !over
		}
	}
}

// Fail ends the connection with an error message.
func (p Connection) Fail(message, reason string) { p.c.fail(message, reason, ws.ClosePolicy) }

// Go runs f in a new goroutine. If f panics, only this connection ends, and the replica continues.
func (p Connection) Go(f func()) { go p.c.survive(f) }

// Private reports whether the connection uses TLS or comes from a loopback address.
func (p Connection) Private() bool {
	_, secure := innermost(p.c.raw).(*tls.Conn)
	return secure || addressOf(p.c.raw.RemoteAddr()).IsLoopback()
}

// Identify records that the client has authenticated, and that its user is holder. The client is
// then admitted even if web.max_connections is reached. Identify returns false if the client cannot
// be admitted because the service has ended. Only PrivateChannel.Request may call it.
func (p Connection) Identify(holder string) bool { return p.c.feed.identify(p.c, holder) }
