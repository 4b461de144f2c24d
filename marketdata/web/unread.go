package web

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/valyala/fasthttp"
)

// unread bounds the memory for large answers that clients have not read yet: of all together, and
// of one address. One answer is always possible, however large it is.
type unread struct {
	most int64

	mu    sync.Mutex
	bytes int64
	of    map[netip.Addr]int64
}

const (
	// largeAnswer is from how many bytes on an answer counts. Smaller ones are in the sockets'
	// buffers, mostly.
	largeAnswer = 64 << 10
	// unreadAtMost is how much may wait for readers, and unreadShare which part of that for one
	// address.
	unreadAtMost = 128 << 20
	unreadShare  = 4
	// slowestReader is how many bytes a second a client has to take of a large answer at least,
	// beside portWriteTimeout for its beginning.
	slowestReader = 256 << 10
)

func newUnread(most int64) *unread { return &unread{most: most, of: map[netip.Addr]int64{}} }

// add counts an answer, or gives the reason why there is no room for it.
func (u *unread) add(to netip.Addr, size int64) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch {
	case u.of[to] > 0 && u.of[to]+size > u.most/unreadShare:
		return fmt.Errorf("%d bytes of answers wait to be read at your address, and %d are the maximum: "+
			"read them first",
			u.of[to], u.most/unreadShare)
	case u.bytes > 0 && u.bytes+size > u.most:
		return fmt.Errorf("%d bytes of answers wait for their readers, and %d are the maximum: try again in a moment",
			u.bytes, u.most)
	}
	u.bytes += size
	u.of[to] += size
	return nil
}

func (u *unread) remove(to netip.Addr, size int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.bytes -= size
	u.of[to] -= size
	if u.of[to] <= 0 {
		delete(u.of, to)
	}
}

// bound counts a large answer until it is written, or its client is cut.
func (u *unread) bound(c *fasthttp.RequestCtx) {
	if c.Response.IsBodyStream() || c.Hijacked() {
		return
	}
	body := c.Response.Body()
	if len(body) < largeAnswer {
		return
	}
	to, size := addressOf(c.RemoteAddr()), int64(len(body))
	// otherwise the room would stay with the connection
	if own := c.Response.SwapBody(nil); len(own) > 0 {
		body = own
	}
	if err := u.add(to, size); err != nil {
		c.Response.Reset()
		unavailable(c, err)
		return
	}
	conn, _ := c.Conn().(*portConn)
	if conn != nil {
		conn.until.Store(time.Now().Add(portWriteTimeout + time.Duration(size)*time.Second/slowestReader).UnixNano())
	}
	c.Response.SetBodyStream(&answerReader{Reader: bytes.NewReader(body), written: func() {
		u.remove(to, size)
		if conn != nil {
			conn.until.Store(0)
		}
	}}, len(body))
}

// answerReader is an answer on its way.
type answerReader struct {
	*bytes.Reader
	written func()
	once    sync.Once
}

// Close is called when the answer is written, or cannot be.
func (r *answerReader) Close() error {
	r.once.Do(r.written)
	return nil
}

// addressOf is a client's address without its port; IPv4 in IPv6 is IPv4.
func addressOf(a net.Addr) netip.Addr {
	if tcp, ok := a.(*net.TCPAddr); ok {
		at, _ := netip.AddrFromSlice(tcp.IP)
		return at.Unmap()
	}
	return netip.Addr{}
}
