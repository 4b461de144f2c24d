package tcp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"exchange/internal/handshake"
	"exchange/rdmaio"
)

// This file accepts the connections on which peers send their requests. Each has a goroutine, which
// reads the peer's handshake message (hello) and answers it. An accepted connection replaces the
// pair's previous connection. inbound.go then executes its requests.

// serve handles one inbound connection: it completes the handshake, and returns when the connection
// has ended.
func (p *Provider) serve(conn net.Conn, welcomed func(rdmaio.NodeID)) {
	if p.closing.Load() {
		return // after the shutdown notice (askBye), the peer must not see this process as alive again
	}
	tune(conn)
	in := &inbound{owner: p, stream: newStream(conn, tls.Server, p.acceptingTLS()), ended: make(chan struct{})}
	defer in.close()
	if !p.greet(in) {
		return
	}
	welcomed(in.from)
	defer context.AfterFunc(p.dials, in.end)()
	p.update(in.from, in.incarnation, func(of *peer) { of.inbound++ })
	defer p.update(in.from, in.incarnation, func(of *peer) {
		of.inbound--
		p.postNewsLocked(news{kind: newsEnded, peer: in.from, incarnation: in.incarnation})
	})
	in.standIn()
}

// acceptingTLS returns the TLS settings for an inbound connection, or nil without TLS.
func (p *Provider) acceptingTLS() *tls.Config {
	c := p.cfg.TLS.Clone()
	if c != nil {
		c.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return c
}

// greet reads the peer's handshake message (hello) and answers it. It reports whether it has
// accepted the connection, whose stream is then detached.
func (p *Provider) greet(in *inbound) (accepted bool) {
	conn := in.stream.conn
	_ = conn.SetDeadline(time.Now().Add(handshake.Limit))
	if t, ok := conn.(*tls.Conn); ok {
		if err := t.Handshake(); err != nil {
			if !hasLeft(err) {
				p.notice(0, fmt.Sprintf("%v was refused: %v", conn.RemoteAddr(), err))
			}
			return false
		}
	}
	h, err := p.readGreeting(conn)
	if err != nil {
		return false
	}
	in.from, in.incarnation, in.respondedAt = h.from, h.incarnation, p.now()
	in.mu.Lock() // nobody else may use the stream before it is detached
	defer in.mu.Unlock()
	a := p.checkHello(&h, conn, in)
	if a.verdict == refused {
		p.notice(h.from, fmt.Sprintf("%v was refused: %s", conn.RemoteAddr(), a.text))
	}
	_, err = conn.Write(a.encode())
	in.open = err == nil && a.verdict == welcome && in.stream.detach() == nil && in.stream.join(p.set, in.serveInLoop) == nil
	return in.open
}

// hasLeft reports whether a handshake has failed because its connection has ended or was silent.
// Nobody was refused then. Each dial of Provider.probe ends in this way.
func hasLeft(err error) bool {
	call, is := errors.AsType[*net.OpError](err)
	return errors.Is(err, io.EOF) || is && (call.Op == "read" || call.Op == "write")
}

// checkHello checks a peer's handshake message and returns the answer. If it accepts the message,
// the new connection becomes the pair's current connection, and the previous connection is closed.
func (p *Provider) checkHello(h *hello, conn net.Conn, in *inbound) answer {
	a := answer{verdict: refused, incarnation: p.cfg.Incarnation}
	member := p.configuredAddress(h.from) != ""
	switch {
	case h.cluster != p.cfg.nameWithEpoch():
		a.text = fmt.Sprintf("the caller belongs to cluster %q, and member %d to %q", h.cluster, p.cfg.Local, p.cfg.nameWithEpoch())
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
	in.in = make([]byte, 0, 2*(maxPiece+requestBytes))
	in.out = make([]byte, 0, 2*(maxPiece+responseBytes))
	var before *inbound
	a.verdict, a.size, a.current = welcome, region.size, true
	a.epoch, before = region.admit(in)
	if before != nil {
		before.end()
	}
	return a
}
