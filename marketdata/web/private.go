package web

import (
	"crypto/tls"
	"time"

	"exchange/marketdata/ws"
)

// PrivateChannel is a channel that needs a login, on one WebSocket connection. Source.Private makes
// it. The connection's reader calls the methods, one at a time.
type PrivateChannel interface {
	// Request gets each message of the client first. It returns what is left of it for the public
	// channels (nil: nothing), and whether the client is subscribed to the private channel now.
	Request(message []byte) (rest []byte, subscribed bool)
	// Close is called when the connection has ended.
	Close()
}

// Connection is what a PrivateChannel has of its connection. Any goroutine may use it, except
// Identify.
type Connection struct{ c *client }

// roomPause is how long Send waits before it looks at a long queue again.
const roomPause = 2 * time.Millisecond

// Send queues frames, and first waits while much is queued; false: the connection is ending.
func (p Connection) Send(frames []byte) bool {
	for c := p.c; ; time.Sleep(roomPause) {
		c.mu.Lock()
		over, room := c.closing || c.closed, c.queued <= c.given || c.queued+len(frames) <= c.feed.cfg.MaxQueueBytes/2
		c.mu.Unlock()
		if over || room {
			c.send(frames)
			return !over
		}
	}
}

// Fail ends the connection with an error message.
func (p Connection) Fail(message, reason string) { p.c.fail(message, reason, ws.ClosePolicy) }

// Go runs a function in a goroutine. If it panics, the connection ends and the replica goes on.
func (p Connection) Go(f func()) { go p.c.survive(f) }

// Private tells whether the connection has TLS, or comes over loopback.
func (p Connection) Private() bool {
	_, secure := innermost(p.c.raw).(*tls.Conn)
	return secure || addressOf(p.c.raw.RemoteAddr()).IsLoopback()
}

// Identify says that the client has proven a right, and whose. It then has a place even if
// web.max_connections is reached; false: the server is closing. Only PrivateChannel.Request may
// call it.
func (p Connection) Identify(holder string) bool { return p.c.feed.identify(p.c, holder) }
