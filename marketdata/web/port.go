package web

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime/debug"
	"sync/atomic"
	"time"

	"exchange/internal/connlimit"
	"exchange/marketdata/bulk"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// Port is one port with two sides that must not be in each other's way: what replicas, commands and
// whoever watches over them ask (paths below /v1/, and /metrics; few connections, long heads) and
// what everybody asks of the market. The first request of a connection tells which side it is.
//
// A full side refuses nobody. It closes another connection, and first one that has shown no right
// (Identify). So idle, slow and refused clients cannot keep out those who have a right.
//
// Health checks belong to neither side, and are answered when both are full. A load balancer whose
// check is refused takes the replica for dead, and ends the sessions of order entry too.
type Port struct {
	listener net.Listener
	inner    *fasthttp.Server
	public   *fasthttp.Server
	health   *fasthttp.Server
	// The connections that have not said yet what they want, and those of each side. WebSocket
	// connections have a table of their own once they are made.
	silent, inside, asking connlimit.Table
	unread                 *unread
}

const (
	// MaxBody bounds the body of a request on the public side. An order has some 200 bytes.
	MaxBody = 1 << 10
	// BodyTooLarge is the message of the answer to a longer one.
	BodyTooLarge = "request body too large: at most 1024 bytes"
)

const (
	// httpMaxConnections and httpMaxPublic are the usual bounds of the inner and the public side.
	httpMaxConnections = 256
	httpMaxPublic      = 1024
	chunked            = -1        // as the length of a body
	httpReadBuffer     = 256 << 10 // a state's query names every session
	httpReadTimeout    = 5 * time.Second
	httpIdleTimeout    = 30 * time.Second
	// portHead is how much of a request is read to tell the sides apart: the method and the
	// beginning of the path.
	portHead  = 16
	innerPath = "/v1/"
	// MetricsPath is the path of the figures for whoever watches over replicas.
	MetricsPath = "/metrics"
	// HealthPath and ReadyPath are the paths of health checks. Neither is longer than MetricsPath.
	HealthPath = "/healthz"
	ReadyPath  = "/readyz"
	// portWriteTimeout is how long a client may take nothing of an answer, portPiece how much is
	// written within it: a long answer may take longer.
	portWriteTimeout = 10 * time.Second
	portPiece        = 64 << 10
	// lingerBytes bounds what is read and dropped of a request that was refused.
	lingerBytes = 16 << 20
)

// OpenPort makes a port's two sides around one handler. A handler that panics ends its request.
//
// WebSocket connections are bounded by who serves them; their number is not needed here.
func OpenPort(l net.Listener, handle fasthttp.RequestHandler, _ int, log zerolog.Logger) *Port {
	p := &Port{listener: l, unread: newUnread(unreadAtMost)}
	p.Bound(0, 0)
	handle = guarded(handle, log)
	side := func(head int) *fasthttp.Server {
		return &fasthttp.Server{
			Handler: func(c *fasthttp.RequestCtx) {
				if conn, ok := c.Conn().(*portConn); ok {
					conn.slot.SetBusy(true)
					defer conn.slot.SetBusy(false)
				}
				handle(c)
				p.unread.bound(c)
				if n := c.Request.Header.ContentLength(); n > MaxBody || n == chunked {
					closeGently(c) // the rest of the body may be unread
				}
			}, Name: "exchange", ReadTimeout: httpReadTimeout, IdleTimeout: httpIdleTimeout,
			ReadBufferSize: head, Logger: quiet{}, CloseOnShutdown: true, MaxRequestBodySize: MaxBody,
			SecureErrorLogMessage: true, // quoting garbage for errors that nobody reads is costly
		}
	}
	p.inner, p.public = side(httpReadBuffer), side(readBuffer)
	p.public.ErrorHandler = refuseUnreadable
	// The handler reads an inner request's body when it has checked who asks.
	p.inner.StreamRequestBody, p.inner.DisablePreParseMultipartForm = true, true
	p.health = side(readBuffer) // bounded by p.silent, see begin
	p.health.DisableKeepalive = true
	return p
}

// refuseUnreadable answers a request that could not be read.
func refuseUnreadable(c *fasthttp.RequestCtx, err error) {
	_, longHead := errors.AsType[*fasthttp.ErrSmallBuffer](err)
	switch late, _ := errors.AsType[*net.OpError](err); {
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		refuse(c, fasthttp.StatusRequestEntityTooLarge, BodyTooLarge)
		closeGently(c)
	case longHead:
		refuse(c, fasthttp.StatusRequestHeaderFieldsTooLarge, "request header too large")
	case late != nil && late.Timeout():
		refuse(c, fasthttp.StatusRequestTimeout, "request timeout")
	default:
		refuse(c, fasthttp.StatusBadRequest, "malformed HTTP request")
	}
}

// closeGently ends the connection after the answer, which the client gets even if it still sends.
func closeGently(c *fasthttp.RequestCtx) {
	if conn, ok := c.Conn().(*portConn); ok {
		conn.lingers.Store(true)
	}
	c.SetConnectionClose()
}

// TakeBodies lets every request have a long body, which the handler reads; before Serve. It is for
// a port behind a login, at which a browser sends requests of both sides over one connection.
func (p *Port) TakeBodies() {
	p.public.StreamRequestBody, p.public.DisablePreParseMultipartForm = true, true
}

// BoundSilent bounds the connections that have not said yet what they want; before Serve.
func (p *Port) BoundSilent(most int) { p.silent.Most = most }

// Bound sets the most connections of the public and of the inner side; before Serve. 0 means 1,024
// and 256. As many as on the public side may not have said yet what they want.
func (p *Port) Bound(public, inner int) {
	p.asking.Most, p.inside.Most = cmp.Or(public, httpMaxPublic), cmp.Or(inner, httpMaxConnections)
	p.silent.Most = p.asking.Most
}

// Identify says that a request has proven a right, and whose. Its connection then keeps its place
// when others come.
func Identify(c *fasthttp.RequestCtx, holder string) {
	if conn, ok := c.Conn().(*portConn); ok {
		conn.slot.Identify(holder)
	}
}

// guarded answers 500 when a handler panics, and closes the connection.
func guarded(handle fasthttp.RequestHandler, log zerolog.Logger) fasthttp.RequestHandler {
	return func(c *fasthttp.RequestCtx) {
		defer func() {
			if p := recover(); p != nil {
				logPanic(log, "an HTTP request", p) // its path may have a secret
				c.Error("internal error: see the replica's log", fasthttp.StatusInternalServerError)
				c.SetConnectionClose()
			}
		}()
		handle(c)
	}
}

// logPanic writes down what went wrong where, for whoever mends it.
func logPanic(log zerolog.Logger, where string, p any) {
	log.Error().Str("where", where).Str("panic", fmt.Sprint(p)).Bytes("stack",
		debug.Stack()).Msg("internal error: this request has failed, and the replica continues")
}

// RefuseMethod answers a method that a path does not have.
func RefuseMethod(c *fasthttp.RequestCtx, allow, message string) {
	refuse(c, fasthttp.StatusMethodNotAllowed, message)
	c.Response.Header.Set(fasthttp.HeaderAllow, allow)
}

// IsInner tells of a path, or of its beginning as long as MetricsPath, whether it is the inner
// side's.
func IsInner(path []byte) bool {
	return bytes.HasPrefix(path, []byte(innerPath)) || bytes.HasPrefix(path, []byte(MetricsPath))
}

// isHealthCheck is IsInner for the paths of health checks.
func isHealthCheck(path []byte) bool {
	return bytes.HasPrefix(path, []byte(HealthPath)) || bytes.HasPrefix(path, []byte(ReadyPath))
}

// Serve takes connections until Close.
func (p *Port) Serve() {
	for {
		c, err := p.listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			time.Sleep(10 * time.Millisecond) // no descriptors, perhaps
			continue
		}
		go p.begin(&portConn{Conn: c})
	}
}

// Close takes no more connections.
func (p *Port) Close() { _ = p.listener.Close() }

// Addr is where the port listens.
func (p *Port) Addr() net.Addr { return p.listener.Addr() }

// begin gives the connection to its side, which its first request tells.
func (p *Port) begin(c *portConn) {
	from, cut := addressOf(c.RemoteAddr()), func() { _ = c.cut() }
	c.slot = p.silent.Enter(from, cut)
	head, err := c.begin()
	_, path, _ := bytes.Cut(head, []byte{' '})
	if isHealthCheck(path) {
		// The connection gets one answer, and counts as silent until then. So checks that stall
		// are closed to make room for a new one.
		defer c.slot.Leave()
		_ = p.health.ServeConn(c)
		return
	}
	side, table := p.public, &p.asking
	if IsInner(path) {
		side, table = p.inner, &p.inside
	}
	if err == nil && table.Overloaded(from) {
		c.refuse("too many requests of your address are still being checked; try again in a moment")
		err = net.ErrClosed
	}
	c.slot.Leave()
	if err != nil {
		c.Close()
		return
	}
	c.slot = table.Enter(from, cut)
	defer c.slot.Leave()
	_ = side.ServeConn(c)
}

// begin reads the beginning of the first request.
func (c *portConn) begin() (head []byte, err error) {
	_ = c.SetReadDeadline(time.Now().Add(httpReadTimeout))
	head = make([]byte, 0, portHead)
	for !decided(head) {
		n, err := c.Conn.Read(head[len(head):cap(head)])
		head = head[:len(head)+n]
		if err != nil {
			return nil, err
		}
	}
	c.head = head
	return head, c.SetReadDeadline(time.Time{})
}

// refuse answers the first request, whatever it is, and closes the connection.
func (c *portConn) refuse(why string) {
	c.lingers.Store(true)
	defer c.Close()
	body, _ := json.Marshal(map[string]string{"message": why})
	_, _ = fmt.Fprintf(c, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nContent-Length: %d\r\nRetry-After: 1\r\nConnection: close\r\n\r\n%s", len(body), body)
}

// Close first reads on, if the connection lingers. Closed with something unread, it would be reset,
// and the last answer lost.
func (c *portConn) Close() error {
	if half, ok := innermost(c.Conn).(interface{ CloseWrite() error }); ok && c.lingers.Swap(false) && half.CloseWrite() == nil {
		_ = c.SetReadDeadline(time.Now().Add(goodbye))
		_, _ = io.CopyN(io.Discard, c.Conn, lingerBytes)
	}
	return c.Conn.Close()
}

// decided tells whether the head tells the side.
func decided(head []byte) bool {
	at := bytes.IndexByte(head, ' ')
	return len(head) == portHead || at >= 0 && len(head)-at-1 >= len(MetricsPath) || bytes.IndexByte(head, '\n') >= 0
}

// portConn is a connection of which a part was read already.
type portConn struct {
	net.Conn
	head []byte
	slot *connlimit.Slot
	// timed: who writes sets the deadlines, as WebSocket does.
	timed   atomic.Bool
	lingers atomic.Bool // see Close
	// when a large answer has to be read, ns since the Unix epoch; 0: there is none
	until atomic.Int64
}

// Write gives the client portWriteTimeout for each piece.
func (c *portConn) Write(b []byte) (n int, err error) {
	if c.timed.Load() {
		return c.Conn.Write(b)
	}
	for err == nil && n < len(b) {
		if c.until.Load() != 0 {
			c.until.Add(int64(bulk.Send(min(portPiece, len(b)-n))))
		}
		deadline := time.Now().Add(portWriteTimeout)
		if last := c.until.Load(); last != 0 && last < deadline.UnixNano() {
			deadline = time.Unix(0, last)
		}
		if err = c.Conn.SetWriteDeadline(deadline); err == nil {
			var written int
			written, err = c.Conn.Write(b[n:min(n+portPiece, len(b))])
			n += written
			c.slot.Touch()
		}
	}
	return n, err
}

// SetWriteDeadline is called by those who keep the time themselves.
func (c *portConn) SetWriteDeadline(t time.Time) error {
	c.timed.Store(true)
	return c.Conn.SetWriteDeadline(t)
}

func (c *portConn) Read(b []byte) (int, error) {
	if len(c.head) > 0 {
		n := copy(b, c.head)
		c.head = c.head[n:]
		return n, nil
	}
	return c.Conn.Read(b)
}

// cut closes the connection without a word, which over TLS might wait for the client.
func (c *portConn) cut() error {
	if secure, ok := c.Conn.(*tls.Conn); ok {
		return secure.NetConn().Close()
	}
	return c.Conn.Close()
}

// TLSState tells of the TLS that a request came over; nil: none.
func TLSState(c *fasthttp.RequestCtx) *tls.ConnectionState {
	if conn, ok := c.Conn().(*portConn); ok {
		if secure, ok := conn.Conn.(*tls.Conn); ok {
			state := secure.ConnectionState()
			return &state
		}
	}
	return nil
}

// UnsafeConn is the connection itself.
func (c *portConn) UnsafeConn() net.Conn { return c.Conn }

// quiet swallows fasthttp's own lines about broken connections.
type quiet struct{}

func (quiet) Printf(string, ...any) {}

// portConnOf finds the port's connection in the wrapper of a WebSocket; nil: there is none.
func portConnOf(c net.Conn) *portConn {
	for {
		if conn, ok := c.(*portConn); ok {
			return conn
		}
		wrapper, ok := c.(interface{ UnsafeConn() net.Conn })
		if !ok {
			return nil
		}
		c = wrapper.UnsafeConn()
	}
}
