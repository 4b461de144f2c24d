//go:build verbs && linux && cgo

package verbs

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"exchange/internal/handshake"
	"exchange/rdmaio"
)

// inbound is a TCP connection from a peer. This process checks the peer's identity on it. At the
// peer's request, it then connects the queue pairs that receive the peer's RDMA requests (the
// gates).
type inbound struct {
	owner       *Provider
	conn        net.Conn
	peer        *peer
	incarnation uint64
	wake        chan struct{} // signals that the peer must be notified of a closed gate or a new key
	left        chan struct{}
	write       sync.Mutex
}

// serveInbound answers a peer's requests to connect queue pairs, until the TCP connection ends.
func (p *Provider) serveInbound(conn net.Conn, welcomed func(rdmaio.NodeID)) {
	v := &inbound{owner: p, conn: conn, wake: make(chan struct{}, 1), left: make(chan struct{})}
	defer close(v.left)
	if v.greet() != nil {
		return
	}
	welcomed(v.peer.id)
	v.peer.mu.Lock()
	if older := v.peer.inbound; older != nil {
		older.conn.Close()
	}
	v.peer.inbound = v
	v.peer.mu.Unlock()
	p.running.Go(v.sendGenerations)
	for {
		f, err := readFrame(v.conn)
		if err != nil {
			return
		}
		m, err := f.message()
		if err != nil || m.kind != kindConnect {
			return
		}
		answer, ok, err := v.peer.admit(v.incarnation, &m)
		if err != nil || ok && v.send(&answer) != nil {
			return
		}
	}
}

// greet reads the peer's hello. It answers with a welcome, or with a refusal that gives the reason.
// A program that does not speak this protocol gets no answer.
func (v *inbound) greet() error {
	o := v.owner
	if err := v.conn.SetDeadline(time.Now().Add(handshake.Limit)); err != nil {
		return err
	}
	f, err := readFrame(v.conn)
	if err != nil {
		return err
	}
	g, err := f.greeting()
	if errors.Is(err, errOtherProgram) {
		return err // another program would not understand a refusal
	}
	if err == nil {
		err = v.recognize(&g)
	}
	answer := greeting{
		kind: kindWelcome, from: o.cfg.Local, to: g.from, incarnation: o.cfg.Incarnation, cluster: o.cluster,
	}
	if err != nil {
		answer.kind, answer.why = kindRefusal, err.Error()
	}
	f = answer.encode()
	if _, werr := v.conn.Write(f[:]); werr != nil {
		return werr
	}
	if err != nil {
		return err
	}
	return v.conn.SetDeadline(time.Time{})
}

func (v *inbound) recognize(g *greeting) error {
	o := v.owner
	switch {
	case g.kind != kindHello:
		return errOtherProgram
	case g.cluster != o.cluster:
		return errors.New("it belongs to a cluster of another name: check cluster and address")
	case g.why != "" && o.cfg.clusterID() != "" && g.why != o.cfg.clusterID():
		return fmt.Errorf("this is the cluster with the id %s, not %.16q", o.cfg.clusterID(), g.why)
	case g.to != o.cfg.Local:
		return fmt.Errorf("this is process %[2]d, not %[1]d: check the addresses", g.to, o.cfg.Local)
	case g.from < 1 || g.from > rdmaio.MaxNodes || o.peers[g.from] == nil || o.peers[g.from].listed() == "":
		return fmt.Errorf("process %d is missing in the list of members here: give all processes the same list of members",
			g.from)
	}
	v.peer, v.incarnation = o.peers[g.from], g.incarnation
	return v.peer.recordIncarnation(g.incarnation)
}

// sendGenerations notifies the peer whenever ModifyAccess has closed one of the queue pairs that
// receive the peer's requests. It sends each such queue pair's generation, which is a counter that
// rises at each close. The same message carries the key of a new grant. It also sends them at the
// start, because a notice on the previous connection may have been lost.
func (v *inbound) sendGenerations() {
	for {
		for _, m := range v.peer.generations() {
			if v.send(&m) != nil {
				v.conn.Close()
				return
			}
		}
		select {
		case <-v.wake:
		case <-v.left:
			return
		}
	}
}

func (v *inbound) send(m *message) error {
	v.write.Lock()
	defer v.write.Unlock()
	if err := v.conn.SetWriteDeadline(time.Now().Add(dialTimeout)); err != nil {
		return err
	}
	f := m.encode()
	_, err := v.conn.Write(f[:])
	return err
}

// clusterID returns the cluster's id, or "" if it is not known.
func (cfg *Config) clusterID() string {
	if cfg.ClusterID == nil {
		return ""
	}
	return cfg.ClusterID()
}
