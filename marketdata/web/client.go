package web

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/connlimit"
	"exchange/internal/rate"
	"exchange/marketdata/ws"

	"github.com/fasthttp/websocket"
)

// client is one WebSocket connection: the goroutine that came with it reads, another one writes;
// the feed's goroutine only puts frames into the queue. The frames are shared by all who get them
// and never changed.
type client struct {
	feed *market
	conn *websocket.Conn
	raw  net.Conn

	// Guarded by the feed's mutex.
	subscriptions ws.Subscriptions
	entering      []entry
	streams       map[*ws.Product]ws.Set
	pinged        time.Time
	gone          bool

	mu     sync.Mutex
	queue  [][]byte
	queued int // bytes, with those that the writer has taken and not written
	// bytes of the last piece that the writer asked for: they say nothing of how fast the client
	// reads
	given   int
	missing bool // there is something to ask for
	closing bool // what is queued is the last; nothing is put behind it
	dropped bool // what the writer has taken is not to be written: last words are queued
	closed  bool // the connection is over: nothing is written any more
	wake    chan struct{}
	written chan struct{} // the writer has ended

	messages rate.Limiter // of the client
	opened   time.Time
	private  PrivateChannel // nil: there is none
	// hasPrivate tells whether the client is subscribed to that channel.
	hasPrivate atomic.Bool

	// Of the reader alone. full is why the client is on standby; nil: it has a place.
	slot *connlimit.Slot
	full error
}

// serveWebSocket serves a connection until it ends.
func (w *market) serveWebSocket(conn *websocket.Conn) {
	c := &client{feed: w, conn: conn, raw: conn.NetConn(), streams: make(map[*ws.Product]ws.Set),
		wake: make(chan struct{}, 1), written: make(chan struct{}), pinged: time.Now(), opened: time.Now()}
	socket := innermost(c.raw)
	if secure, ok := socket.(*tls.Conn); ok {
		socket = secure.NetConn()
	}
	if socket, ok := socket.(interface{ SetWriteBuffer(bytes int) error }); ok {
		_ = socket.SetWriteBuffer(socketBuffer)
	}
	if why := w.add(c); why != nil {
		_, _ = c.raw.Write(noRoom(why))
		return
	}
	if w.Private != nil {
		c.private = w.Private(Connection{c})
		defer c.private.Close()
	}
	go c.write()
	c.survive(c.read)
	w.remove(c)
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	signal(c.wake)
	_ = c.raw.SetWriteDeadline(time.Now()) // a writer that waits for the client gives up
	<-c.written
}

// survive ends the connection where a fault in the program would end the replica.
func (c *client) survive(serve func()) {
	defer func() {
		if p := recover(); p != nil {
			logPanic(c.feed.Log, "a WebSocket connection", p)
			c.fail("internal error", "see the replica's log", ws.CloseInternal)
			_ = c.raw.SetReadDeadline(time.Now().Add(goodbye))
		}
	}()
	serve()
}

// read takes the client's messages until it goes, or breaks a rule and was told so.
func (c *client) read() {
	subscribed := false
	alive := func(string) error {
		if !c.mayspeak(time.Now()) {
			return errRate
		} else if c.full != nil { // the time on standby is not extended
			return nil
		}
		return c.conn.SetReadDeadline(time.Now().Add(clientSilence))
	}
	c.conn.SetPingHandler(func(content string) error {
		err := alive(content)
		if err == nil {
			c.send(ws.AppendPong(nil, content))
		}
		return err
	})
	c.conn.SetPongHandler(alive)
	c.conn.SetCloseHandler(func(code int, _ string) error {
		c.finish(ws.AppendClose(nil, ws.CloseNormal, ""))
		return nil
	})
	until := time.Now().Add(c.feed.subscribeWithin)
	if c.full != nil {
		until = time.Now().Add(standbyTime)
	}
	_ = c.conn.SetReadDeadline(until)
	for {
		kind, message, err := c.message()
		if err != nil {
			c.ended(err, subscribed)
			break
		}
		if !c.mayspeak(time.Now()) {
			c.ended(errRate, subscribed)
			break
		}
		if kind != websocket.TextMessage {
			c.fail("not a text message", "requests are JSON text", ws.CloseInvalid)
			break
		}
		if c.private != nil {
			asked, private := time.Now(), false
			message, private = c.private.Request(message)
			if private {
				subscribed = true
				_ = c.conn.SetReadDeadline(time.Now().Add(clientSilence))
			} else if !subscribed { // the time that the answer took is not the client's
				until = until.Add(time.Since(asked))
				_ = c.conn.SetReadDeadline(until)
			}
			c.hasPrivate.Store(private)
			if c.full != nil {
				c.ended(c.full, subscribed)
				break
			}
			if message == nil {
				continue
			}
		}
		q, err := ws.ParseRequest(message)
		if err != nil {
			c.send(ws.AppendError(nil, "request not understood", err.Error()))
			continue
		}
		if bad := c.feed.request(c, &q); bad != nil {
			c.send(ws.AppendError(nil, bad.message, bad.reason))
			continue
		}
		subscribed = subscribed || q.Subscribe
		if subscribed {
			_ = c.conn.SetReadDeadline(time.Now().Add(clientSilence))
		}
	}
	// What was queued last has a moment to get there: a connection closed with something unread
	// would take it away from the client.
	_ = c.raw.SetReadDeadline(time.Now().Add(goodbye))
	_, _ = io.Copy(io.Discard, c.raw)
}

var (
	errRate = errors.New("too many messages")
	errLong = errors.New("message too long")
)

// message gives the client's next message. The bound is ours and not the connection's, which would
// close with a word of its own, past the queue.
func (c *client) message() (kind int, message []byte, err error) {
	kind, r, err := c.conn.NextReader()
	if err != nil {
		return kind, nil, err
	}
	message, err = io.ReadAll(io.LimitReader(r, ws.MaxRequest+1))
	if len(message) > ws.MaxRequest {
		err = errLong
	}
	return kind, message, err
}

// ended tells the client why, if it can still be told.
func (c *client) ended(err error, subscribed bool) {
	var timeout net.Error
	switch {
	case c.full != nil:
		c.finish(noRoom(c.full))
	case errors.Is(err, errRate):
		c.fail("too many messages", "send fewer messages a second: put more products into one", ws.ClosePolicy)
	case errors.Is(err, errLong):
		c.fail("message too long", fmt.Sprintf("at most %d bytes are accepted: put fewer products into one",
			ws.MaxRequest), ws.CloseTooBig)
	case errors.As(err, &timeout) && timeout.Timeout() && !subscribed:
		c.fail("nothing subscribed", fmt.Sprintf("a subscription is expected in the first %v", c.feed.subscribeWithin),
			ws.ClosePolicy)
	case errors.As(err, &timeout) && timeout.Timeout():
		c.fail("silent connection", "pings were not answered", ws.ClosePolicy)
	default:
		c.finish(ws.AppendClose(nil, ws.CloseNormal, ""))
	}
}

// mayspeak counts a message of the client.
func (c *client) mayspeak(now time.Time) bool {
	return c.messages.Take(int64(now.Sub(c.opened)), 1, c.feed.cfg.Messages, c.feed.cfg.MessageBurst)
}

// send queues frames. A queue that is full ends the connection: what waits is dropped, and the
// client is told so instead.
func (c *client) send(frames []byte) {
	if len(frames) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing || c.closed {
		return
	}
	if c.queued > c.given && c.queued-c.given+len(frames) > c.feed.cfg.MaxQueueBytes {
		c.lastWords("slow consumer", "the connection's queue is full: read faster or subscribe to less; use from_sequence to resume", ws.ClosePolicy)
		return
	}
	c.queue = append(c.queue, frames)
	c.queued += len(frames)
	signal(c.wake)
}

// fail ends the connection with an error message.
func (c *client) fail(message, reason string, code uint16) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastWords(message, reason, code)
}

// lastWords replaces what waits by an error message and a close frame.
func (c *client) lastWords(message, reason string, code uint16) {
	if c.closing || c.closed {
		return
	}
	clear(c.queue)
	c.queue, c.queued = append(c.queue[:0], ws.AppendClose(ws.AppendError(nil, message, reason), code, message)), 0
	c.closing, c.dropped = true, true
	_ = c.raw.SetWriteDeadline(time.Now().Add(writeTimeout))
	signal(c.wake)
}

// finish puts a close frame behind what waits.
func (c *client) finish(frame []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing || c.closed {
		return
	}
	c.queue = append(c.queue, frame)
	c.closing = true
	_ = c.raw.SetWriteDeadline(time.Now().Add(goodbye))
	signal(c.wake)
}

// signal wakes the goroutine that waits at a channel with room for one.
func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// expectMore lets the writer ask for what is subscribed to and has not begun.
func (c *client) expectMore() {
	c.mu.Lock()
	c.missing = true
	c.mu.Unlock()
	signal(c.wake)
}

// give queues a piece that the writer asked for, when it had written everything before it.
func (c *client) give(frames []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(frames) == 0 || c.closing || c.closed {
		return
	}
	c.queue, c.queued, c.given = append(c.queue, frames), c.queued+len(frames), len(frames)
	signal(c.wake)
}

// ping sends a ping when it is time. The feed's mutex is held.
func (c *client) ping(now time.Time) {
	if now.Sub(c.pinged) >= pingEvery {
		c.pinged = now
		c.send(ws.AppendPing(nil))
	}
}

// write is the writer: it takes all that waits, puts small pieces together into one write, and then
// asks for what is missing.
func (c *client) write() {
	defer close(c.written)
	var taken [][]byte
	var buffer []byte
	for {
		var state queueState
		taken, state = c.take(taken)
		if len(taken) == 0 && state == queueOver {
			c.endWriting()
			return
		}
		if len(taken) == 0 && state == queueEmpty {
			<-c.wake
			continue
		}
		for len(taken) > 0 {
			var piece []byte
			piece, buffer, taken = gather(buffer[:0], taken)
			switch c.put(piece) {
			case putCut:
				return
			case putLastWords:
				taken = taken[:0]
			}
		}
		if state == queueMissing {
			c.survive(func() { c.feed.more(c) })
		}
	}
}

// queueState is what follows what was taken of a queue.
type queueState int

const (
	queueEmpty queueState = iota
	queueMissing
	queueOver
)

// take takes what waits, into the room of what was taken before.
func (c *client) take(before [][]byte) (taken [][]byte, state queueState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken, c.queue = c.queue, before[:0]
	c.dropped = false // last words come now, if any
	switch {
	case c.closed || c.closing:
		state = queueOver
	case c.missing:
		c.missing, state = false, queueMissing
	}
	if c.closed {
		taken = nil
	}
	return taken, state
}

// gather puts the first pieces together, as long as they fit one write; a large one is written as
// it is.
func gather(buffer []byte, pieces [][]byte) (piece, room []byte, rest [][]byte) {
	if len(pieces) == 1 || len(pieces[0])+len(pieces[1]) > writeBuffer {
		return pieces[0], buffer, pieces[1:]
	}
	n := 0
	for n < len(pieces) && len(buffer)+len(pieces[n]) <= writeBuffer {
		buffer = append(buffer, pieces[n]...)
		n++
	}
	return buffer, buffer, pieces[n:]
}

// putResult is how a write went.
type putResult int

const (
	putDone putResult = iota
	putLastWords
	putCut
)

// put writes: putCut, the connection is over; putLastWords, what was taken and is not written is
// not wanted any more. The deadline of last words is not moved.
func (c *client) put(piece []byte) putResult {
	c.mu.Lock()
	switch {
	case c.closed:
		c.mu.Unlock()
		return putCut
	case c.dropped:
		c.mu.Unlock()
		return putLastWords
	case !c.closing:
		_ = c.raw.SetWriteDeadline(time.Now().Add(writeTimeout))
	}
	c.mu.Unlock()
	_, err := c.raw.Write(piece)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.queued -= len(piece)
	if c.queued < c.given {
		c.given = c.queued
	}
	if err != nil {
		c.closing = true
		_ = c.raw.SetReadDeadline(time.Now()) // the reader ends it
		return putCut
	}
	return putDone
}

// endWriting tells the client that nothing follows, and leaves it a moment to answer.
func (c *client) endWriting() {
	if half, ok := innermost(c.raw).(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	_ = c.raw.SetReadDeadline(time.Now().Add(goodbye))
}

// innermost gives the connection itself, for what its wrappers do not pass on.
func innermost(c net.Conn) net.Conn {
	for {
		inner, ok := c.(interface{ UnsafeConn() net.Conn })
		if !ok {
			return c
		}
		c = inner.UnsafeConn()
	}
}
