package tcp

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"syscall"
	"time"

	"exchange/internal/distance"
	"exchange/internal/names"
)

// link is a connection that was made for a pair, on its way to the owner loop.
type link struct {
	pair                     *queuePair
	serial                   uint64
	stream                   stream
	incarnation, size, epoch uint64
	allowance                time.Duration // added to Config.Unreachable for a far peer
}

// soonTries bounds how often a peer whose end is not there yet is asked again without back-off. It
// may take minutes to register a protection domain.
const soonTries = 100

// dial makes a connection for the pair and hands it over; it goes on trying, with back-off, until
// it has one or its attempt is no longer wanted.
func (p *Provider) dial(q *queuePair, serial uint64) {
	wait := backOffFirst
	for soon := 0; !p.closing.Load() && p.wanted(q, serial) && p.listed(q.peer) != ""; {
		l, again, err := p.connect(q, true)
		if errors.Is(err, errNoIDs) {
			l, again, err = p.connect(q, false)
		}
		if err == nil && l != nil {
			l.serial = serial
			p.tell(news{kind: newsLinked, peer: q.peer, incarnation: l.incarnation, link: l})
			return
		}
		if err != nil && !p.closing.Load() {
			p.notice(q.peer, err.Error())
		}
		if again && soon < soonTries {
			wait, soon = backOffFirst, soon+1
		}
		select {
		case <-p.closed:
			return
		case <-time.After(wait + rand.N(wait/4)):
		}
		wait = min(2*wait, backOffMost)
	}
}

// connect tries once. Neither a link nor an error: the peer's end is not there yet; again says that
// it soon may be.
func (p *Provider) connect(q *queuePair, withID bool) (l *link, again bool, err error) {
	address := p.listed(q.peer)
	conn, err := p.reach(q.peer, address)
	if err != nil {
		return nil, false, fmt.Errorf("%s cannot be reached: %w", address, err)
	}
	defer func() {
		if l == nil {
			conn.Close()
		}
	}()
	tune(conn)
	_ = conn.SetDeadline(time.Now().Add(handshakePatient))
	var secure *tls.Conn
	talk := conn
	if p.cfg.TLS != nil {
		c := p.cfg.TLS.Clone()
		c.ServerName = MemberName(q.peer, p.cfg.Cluster)
		secure = tls.Client(conn, c)
		talk = secure
	}
	if withID {
		if err := p.showID(talk); err != nil {
			return nil, false, fmt.Errorf("%s: greeting: %w", address, err)
		}
	}
	h := hello{from: p.cfg.Local, to: q.peer, pd: q.pd, incarnation: p.cfg.Incarnation, cluster: p.cfg.memory()}
	if _, err := talk.Write(h.encode()); err != nil {
		return nil, false, fmt.Errorf("%s: greeting: %w", address, err)
	}
	a, err := readAnswer(talk)
	if err != nil {
		return nil, false, fmt.Errorf("%s: greeting: %w", address, err)
	}
	switch {
	case a.verdict == refused:
		return nil, false, fmt.Errorf("%s refused this process: %s", address, a.text)
	case !p.meet(q.peer, a.incarnation):
		return nil, false, fmt.Errorf("%s: an earlier incarnation answered", address)
	case a.verdict != welcome:
		return nil, true, nil
	}
	p.update(q.peer, a.incarnation, func(of *peer) { of.at = conn.RemoteAddr().String() })
	_ = conn.SetDeadline(time.Time{})
	l = &link{pair: q, incarnation: a.incarnation, size: a.size, epoch: a.epoch, allowance: distance.Allowance(conn)}
	if secure != nil {
		l.stream = newPump(secure)
	} else {
		l.stream, err = newSocket(conn.(*net.TCPConn))
		if err != nil {
			return nil, false, err
		}
	}
	return l, false, nil
}

// addressOf is where the peer's present incarnation was met, or else where it should be.
func (p *Provider) addressOf(peer id) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return cmp.Or(p.peers[peer].at, p.peers[peer].address)
}

// reach opens a connection to a peer's host, and judges a refusal.
func (p *Provider) reach(peer id, address string) (net.Conn, error) {
	p.mu.Lock()
	known := p.peers[peer].incarnation
	p.mu.Unlock()
	conn, err := names.Dial(p.dials, &net.Dialer{Timeout: p.cfg.Unreachable}, address)
	if err != nil {
		p.judgeRefusal(peer, known, err)
	}
	return conn, err
}

// judgeRefusal takes a host's word that nobody listens where a peer did, once all that peer's
// connections have ended, as its death. It counts only for the incarnation that was known before
// the host was asked: a later one may have started since. A name may stand for several addresses,
// of which the peer listens on one: what the others refuse says nothing.
func (p *Provider) judgeRefusal(peer id, incarnation uint64, err error) {
	var dial *net.OpError
	if !errors.Is(err, syscall.ECONNREFUSED) || !errors.As(err, &dial) || dial.Addr == nil {
		return
	}
	p.mu.Lock()
	of := &p.peers[peer]
	dead := incarnation != 0 && of.incarnation == incarnation && of.inbound == 0 && !of.dead &&
		(of.at == "" || of.at == dial.Addr.String())
	p.mu.Unlock()
	if dead {
		p.tell(news{kind: newsRefused, peer: peer, incarnation: incarnation})
	}
}

// probe asks a peer's host whether anybody still listens, several times: a dying process's sockets
// do not all end at once, and its listening one may take a connection that nobody will ever serve.
func (p *Provider) probe(peer id) {
	for again := true; again; again = p.probeAgain(peer) {
		address := p.addressOf(peer)
		for wait := backOffFirst; wait <= probeLast && !p.closing.Load(); wait *= 2 {
			if conn, err := p.reach(peer, address); err == nil {
				conn.Close()
			}
			select {
			case <-p.closed:
				return
			case <-time.After(wait):
			}
		}
	}
}
