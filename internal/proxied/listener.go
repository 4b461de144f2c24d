package proxied

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// headerTimeout bounds the wait for a header.
	headerTimeout = 3 * time.Second
	// lateHeader is after how long a connection without a header gives way at a full port. Some
	// load balancers send the header only with the client's first bytes, so any idle client has
	// such a connection.
	lateHeader = 250 * time.Millisecond
)

// HeadersAtOnce bounds the connections of a port whose header is being read. The limits per address
// do not count them yet, and further ones wait in the system's queue. It is from 16 to 512, as the
// process has file descriptors.
func HeadersAtOnce() int {
	var files syscall.Rlimit
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) // after an error the least counts
	return int(min(max(files.Cur/128, 16), 512))
}

// Conn is a connection that came through a proxy.
type Conn struct {
	*net.TCPConn
	client net.Addr
}

// RemoteAddr is the client's address, or the proxy's if the header names no client.
func (c *Conn) RemoteAddr() net.Addr { return c.client }

// Socket returns the TCP connection of one that Listen has accepted; nil: it is of another kind.
func Socket(conn net.Conn) *net.TCPConn {
	if c, is := conn.(*Conn); is {
		return c.TCPConn
	}
	tcp, _ := conn.(*net.TCPConn)
	return tcp
}

// listener reads the headers in goroutines, so that a late one delays no other client.
type listener struct {
	net.Listener
	proxies []netip.Prefix
	refused func(proxy netip.Addr, why error)

	// reading has an element for each connection whose header is being read. Whoever receives from
	// crowded has a late header, and closes its connection.
	reading, crowded chan struct{}

	begin, end sync.Once
	accepted   chan accepted
	closed     chan struct{}
}

type accepted struct {
	conn net.Conn
	err  error
}

// Listen makes a TCP listener expect the PROXY protocol from the proxies' addresses. Their
// connections are accepted as a *Conn, after the header. One without a valid header is closed, and
// refused is told why, by any goroutine. A header is never optional: otherwise the client of a
// proxy that sends none could send its own. Connections from other addresses stay as they are.
func Listen(l net.Listener, proxies []netip.Prefix, refused func(proxy netip.Addr, why error)) net.Listener {
	if len(proxies) == 0 {
		return l
	}
	return &listener{
		Listener: l, proxies: proxies, refused: refused, accepted: make(chan accepted), closed: make(chan struct{}),
		reading: make(chan struct{}, HeadersAtOnce()), crowded: make(chan struct{}),
	}
}

// Accept waits for a direct connection, or for one whose header has been read.
func (l *listener) Accept() (net.Conn, error) {
	l.begin.Do(func() { go l.run() })
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close closes the port. Connections that were not accepted yet are closed within headerTimeout.
func (l *listener) Close() error {
	l.end.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

func (l *listener) run() {
	defer l.Close()
	for {
		conn, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		proxy, listed := l.proxyOf(conn)
		if !listed {
			l.pass(conn, err)
			continue
		}
		l.awaitRoom()
		go func() {
			l.receive(Socket(conn), proxy)
			<-l.reading
		}()
	}
}

// awaitRoom takes a place in reading. If there is none, a connection with a late header gives way.
func (l *listener) awaitRoom() {
	select {
	case l.reading <- struct{}{}:
		return
	default:
	}
	select {
	case l.reading <- struct{}{}:
	case l.crowded <- struct{}{}:
		l.reading <- struct{}{}
	}
}

// awaitHeader is readHeader for a connection that may have to give way.
func (l *listener) awaitHeader(tcp *net.TCPConn) (netip.AddrPort, error) {
	read := make(chan struct{})
	defer close(read)
	defer time.AfterFunc(lateHeader, func() {
		select {
		case <-l.crowded:
			tcp.Close()
		case <-read:
		}
	}).Stop()
	_ = tcp.SetReadDeadline(time.Now().Add(headerTimeout))
	return readHeader(tcp)
}

func (l *listener) proxyOf(conn net.Conn) (from netip.Addr, listed bool) {
	if Socket(conn) == nil {
		return from, false
	}
	from = conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone("")
	return from, slices.ContainsFunc(l.proxies, func(p netip.Prefix) bool { return p.Contains(from) })
}

// receive reads a proxy's header, and passes the connection on.
func (l *listener) receive(tcp *net.TCPConn, proxy netip.Addr) {
	client, err := l.awaitHeader(tcp)
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errNoHeader
	}
	if err != nil {
		// A check whether the port is open ends with nothing sent, or with a reset.
		if !errors.Is(err, io.EOF) && !errors.As(err, new(*net.OpError)) {
			l.refused(proxy, err)
		}
		tcp.Close()
		return
	}
	_ = tcp.SetReadDeadline(time.Time{})
	c := &Conn{tcp, tcp.RemoteAddr()}
	if client.IsValid() {
		c.client = net.TCPAddrFromAddrPort(client)
	}
	l.pass(c, nil)
}

// pass gives a result to Accept.
func (l *listener) pass(conn net.Conn, err error) {
	select {
	case l.accepted <- accepted{conn, err}:
	case <-l.closed:
		if conn != nil {
			conn.Close()
		}
	}
}
