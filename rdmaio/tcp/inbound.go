package tcp

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"exchange/rdmaio"

	"golang.org/x/sys/unix"
)

// This file has the side of a queue pair that owns the memory. Each inbound connection has a
// goroutine:
//
//  1. It reads the peer's handshake message (hello) and answers it. An accepted connection replaces
//     the pair's previous connection.
//  2. It reads requests, and executes them on the region under the region's lock.
//  3. After each batch of requests, it responds with the count of completed requests. After a
//     denied request, it sends tellDenied and closes the connection.
//
// The goroutine that revokes a write permission also writes to the connection. It announces the new
// write epoch, which is the count of revocations that each WRITE must carry.

var (
	errBadFrame = errors.New("received data is not a frame of this protocol")
	errBye      = errors.New("the peer is closing")
	errSilent   = errors.New("no answer within the time allowed")
)

// inbound is a connection on which a peer sends requests for one region of this process.
type inbound struct {
	owner       *Provider
	conn        net.Conn
	region      *region
	from        rdmaio.NodeID
	incarnation uint64
	done        uint64 // the number of work requests completed on this connection
	respondedAt int64  // when the last response was sent
	in, out     []byte

	writing sync.Mutex
	epoch   atomic.Uint64 // a new count of revocations (write epoch) that must be sent to the peer, or 0
}

// serve handles one inbound connection: it completes the handshake, and then executes requests
// until the connection ends.
func (p *Provider) serve(conn net.Conn) {
	if p.closing.Load() {
		return // a peer that was told of the shutdown (askBye) must not see this process as alive again
	}
	in, err := p.greet(conn)
	if err != nil || in == nil {
		return
	}
	p.update(in.from, in.incarnation, func(of *peer) { of.inbound++ })
	defer p.update(in.from, in.incarnation, func(of *peer) {
		of.inbound--
		p.postNewsLocked(news{kind: newsEnded, peer: in.from, incarnation: in.incarnation})
	})
	in.serve()
}

// greet reads the peer's handshake message (hello) and answers it. It returns a nil *inbound if it
// does not accept the connection. A refusal in the answer, whether final or temporary, is not an
// error.
func (p *Provider) greet(conn net.Conn) (*inbound, error) {
	tune(conn)
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout))
	secure := conn
	if p.cfg.TLS != nil {
		c := p.cfg.TLS.Clone()
		c.ClientAuth = tls.RequireAndVerifyClientCert
		t := tls.Server(conn, c)
		if err := t.Handshake(); err != nil {
			p.notice(0, fmt.Sprintf("%v was refused: %v", conn.RemoteAddr(), err))
			return nil, err
		}
		secure = t
	}
	h, err := p.readGreeting(secure)
	if err != nil {
		return nil, err
	}
	in := &inbound{owner: p, conn: secure, from: h.from, incarnation: h.incarnation, respondedAt: p.now()}
	in.writing.Lock() // announceEpoch must not write before the handshake is answered
	defer in.writing.Unlock()
	a := p.checkHello(&h, secure, in)
	if a.verdict == refused {
		p.notice(h.from, fmt.Sprintf("%v was refused: %s", conn.RemoteAddr(), a.text))
	}
	if _, err := secure.Write(a.encode()); err != nil || a.verdict != welcome {
		return nil, err
	}
	return in, conn.SetDeadline(time.Time{})
}

// checkHello checks a peer's handshake message and returns the answer. If it accepts the message,
// the new connection becomes the pair's current connection, and the previous connection is closed.
func (p *Provider) checkHello(h *hello, conn net.Conn, in *inbound) answer {
	a := answer{verdict: refused, incarnation: p.cfg.Incarnation}
	member := p.configuredAddress(h.from) != ""
	switch {
	case h.cluster != p.cfg.nameWithEpoch():
		a.text = fmt.Sprintf("it belongs to cluster %q, this process to %q", h.cluster, p.cfg.nameWithEpoch())
		return a
	case h.to != p.cfg.Local:
		a.text = fmt.Sprintf("it wants to reach member %d, this is %d: check the addresses", h.to, p.cfg.Local)
		return a
	case h.from == p.cfg.Local || !member || h.pd >= rdmaio.MaxPDs:
		a.text = fmt.Sprintf("member %d with domain %d is unknown here: give all members the same list", h.from, h.pd)
		return a
	}
	if t, ok := conn.(*tls.Conn); ok {
		if err := t.ConnectionState().PeerCertificates[0].VerifyHostname(MemberName(h.from, p.cfg.Cluster)); err != nil {
			a.text = fmt.Sprintf("its certificate is not member %d's: %v", h.from, err)
			return a
		}
	}
	if !p.recordIncarnation(h.from, h.incarnation) {
		a.text = fmt.Sprintf("a later incarnation than %d of member %d has connected before", h.incarnation, h.from)
		return a
	}
	region, ok := p.regionFor(h)
	if !ok {
		a.verdict = notYet
		return a
	}
	in.region = region
	in.in = make([]byte, 0, 2*(MaxPiece+requestBytes))
	in.out = make([]byte, 0, 2*(MaxPiece+responseBytes))
	var before *inbound
	a.verdict, a.size = welcome, region.size
	a.epoch, before = region.admit(in)
	if before != nil {
		hangUp(before.conn)
	}
	return a
}

// progressEvery is how often, at most, the receiver of a long request sends a response only to show
// that it is alive. It equals the lowest allowed Config.Unreachable, so that it suits every
// writer's timeout.
const progressEvery = leastUnreachable

// serve executes requests until the connection ends. It executes all requests that have arrived,
// and then sends their responses together.
func (in *inbound) serve() {
	for {
		done := in.done
		rest, err := in.work()
		if wake := in.region.wake.Load(); wake != nil && in.done != done {
			(*wake)()
		}
		if now := in.owner.now(); len(in.out) > 0 {
			in.respondedAt = now
		} else if err == nil && len(in.in) > 0 && now-in.respondedAt >= int64(progressEvery) {
			in.respond(response{kind: tellDone, value: in.done})
			in.respondedAt = now
		}
		if e := in.flush(); err != nil || e != nil {
			return
		}
		in.in = in.in[:copy(in.in[:cap(in.in)], rest)]
		n, err := in.conn.Read(in.in[len(in.in):cap(in.in)])
		if err != nil {
			return
		}
		in.in = in.in[:len(in.in)+n]
	}
}

// work executes the complete requests in in.in, and queues the response. It returns the bytes of
// the incomplete request that follows them.
func (in *inbound) work() (rest []byte, err error) {
	rest = in.in
	answered := in.done
	for len(rest) >= requestBytes {
		q := takeRequest(rest)
		whole := requestBytes
		if q.kind == askWrite {
			if q.length > MaxPiece {
				return nil, errBadFrame
			}
			whole += int(q.length)
		}
		if len(rest) < whole {
			break
		}
		if err = in.do(&q, rest[requestBytes:whole], &answered); err != nil {
			break
		}
		rest = rest[whole:]
	}
	switch {
	case errors.Is(err, errDenied):
		in.respond(response{kind: tellDenied, value: in.done})
	case err == nil && answered != in.done:
		in.respond(response{kind: tellDone, value: in.done})
	}
	return rest, err
}

func (in *inbound) do(q *request, data []byte, answered *uint64) error {
	switch q.kind {
	case askWrite:
		if err := in.region.write(in, q, data); err != nil {
			return err
		}
		if q.last == 1 {
			in.done++
		}
	case askRead:
		if err := in.read(q); err != nil {
			return err
		}
		in.done++
	case askPing:
		// This value differs from every real count, so a response is sent even if no request has
		// completed.
		*answered = ^uint64(0)
	case askBye:
		in.owner.saidBye(in.from, in.incarnation)
		return errBye
	default:
		return errBadFrame
	}
	return nil
}

// read executes a READ, and queues its data in pieces of at most MaxPiece bytes. It takes the
// region's lock for each piece.
func (in *inbound) read(q *request) error {
	for sent := uint64(0); sent < q.length; {
		piece := min(q.length-sent, MaxPiece)
		if len(in.out)+responseBytes+int(piece) > cap(in.out) {
			if err := in.flush(); err != nil {
				return err
			}
		}
		at := len(in.out)
		in.out = in.out[:at+responseBytes+int(piece)]
		if err := in.region.read(in, q.offset+sent, q.length-sent, in.out[at+responseBytes:]); err != nil {
			in.out = in.out[:at]
			return err
		}
		response{kind: tellData, length: uint32(piece), value: in.done}.put(in.out[at:])
		sent += piece
	}
	return nil
}

func (in *inbound) respond(r response) {
	if len(in.out)+responseBytes > cap(in.out) {
		_ = in.flush() // if this fails, the next flush reports the error
	}
	at := len(in.out)
	in.out = in.out[:at+responseBytes]
	r.put(in.out[at:])
}

func (in *inbound) flush() error {
	if len(in.out) > 0 {
		in.writing.Lock()
		_, err := in.conn.Write(in.out)
		in.writing.Unlock()
		in.out = in.out[:0]
		if err != nil {
			return err
		}
	}
	in.sendEpoch(false)
	return nil
}

// announceEpoch sends the writer the new write epoch, which is the count of revocations of its
// write permission. The writer's WRITEs are refused until they carry that count.
//
// The goroutine that polls the Provider calls announceEpoch, so it must not block. If the
// connection's goroutine is writing, that goroutine sends the epoch afterwards. If the socket's
// buffer is full, the connection is closed.
func (in *inbound) announceEpoch(epoch uint64) {
	in.epoch.Store(epoch)
	in.sendEpoch(true)
}

func (in *inbound) sendEpoch(hurry bool) {
	for in.epoch.Load() != 0 && in.writing.TryLock() {
		if e := in.epoch.Swap(0); e != 0 {
			var b [responseBytes]byte
			response{kind: tellEpoch, value: e}.put(b[:])
			if hurry && !hasRoom(in.conn) || in.writeInTime(b[:]) != nil {
				hangUp(in.conn)
			}
		}
		in.writing.Unlock()
	}
}

func (in *inbound) writeInTime(b []byte) error {
	_ = in.conn.SetWriteDeadline(time.Now().Add(in.owner.cfg.Unreachable))
	_, err := in.conn.Write(b)
	_ = in.conn.SetWriteDeadline(time.Time{})
	return err
}

// hasRoom reports whether a few bytes can be written without blocking. A short write deadline would
// not work as a test, because on a busy machine it can expire before the write begins.
func hasRoom(conn net.Conn) (room bool) {
	socket, ok := withoutTLS(conn).(syscall.Conn)
	if !ok {
		return false
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			out := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
			_, _ = unix.Poll(out, 0) // EINTR can be ignored: it occurs only if there is no room
			room = out[0].Revents&unix.POLLOUT != 0
		})
	}
	return room
}

// hangUp closes a connection without blocking, so that the goroutine that polls the Provider can
// call it. Closing the TLS layer would first send an alert, and wait up to 5 s for room in the
// socket's buffer.
func hangUp(conn net.Conn) { withoutTLS(conn).Close() }

func withoutTLS(conn net.Conn) net.Conn {
	if t, ok := conn.(*tls.Conn); ok {
		return t.NetConn()
	}
	return conn
}

// tune turns off Nagle's algorithm for low latency, and turns on TCP keep-alive.
func tune(conn net.Conn) {
	if t, ok := conn.(*net.TCPConn); ok {
		_ = t.SetNoDelay(true)
		_ = t.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: time.Second, Count: 5})
	}
}
