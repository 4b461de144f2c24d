//go:build verbs && linux && cgo

package verbs

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"exchange/rdmaio"
)

// visitor is one peer's connection to this host. The host checks who the peer is and lets it in at
// the gates.
type visitor struct {
	owner       *Provider
	conn        net.Conn
	peer        *peer
	incarnation uint64
	wake        chan struct{} // a gate was cut
	left        chan struct{}
	write       sync.Mutex
}

// host answers a peer until its connection ends.
func (p *Provider) host(conn net.Conn) {
	v := &visitor{owner: p, conn: conn, wake: make(chan struct{}, 1), left: make(chan struct{})}
	defer close(v.left)
	if v.greet() != nil {
		return
	}
	v.peer.mu.Lock()
	if older := v.peer.visitor; older != nil {
		older.conn.Close()
	}
	v.peer.visitor = v
	v.peer.mu.Unlock()
	p.running.Go(v.tell)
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

// greet finds out who it is. A refused one is told why.
func (v *visitor) greet() error {
	o := v.owner
	if err := v.conn.SetDeadline(time.Now().Add(dialTimeout)); err != nil {
		return err
	}
	f, err := readFrame(v.conn)
	if err != nil {
		return err
	}
	g, err := f.greeting()
	if errors.Is(err, errOtherProgram) {
		return err // it would not understand
	}
	if err == nil {
		err = v.recognize(&g)
	}
	answer := greeting{kind: kindWelcome, from: o.cfg.Local, to: g.from, incarnation: o.cfg.Incarnation, cluster: o.cluster}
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

func (v *visitor) recognize(g *greeting) error {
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
		return fmt.Errorf("process %d is missing in the list of members here: give all processes the same list of members", g.from)
	}
	v.peer, v.incarnation = o.peers[g.from], g.incarnation
	return v.peer.meet(g.incarnation)
}

// tell says which generations of the gates are over: once at first, since an earlier connection may
// have broken on the way, and whenever one was cut.
func (v *visitor) tell() {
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

func (v *visitor) send(m *message) error {
	v.write.Lock()
	defer v.write.Unlock()
	if err := v.conn.SetWriteDeadline(time.Now().Add(dialTimeout)); err != nil {
		return err
	}
	f := m.encode()
	_, err := v.conn.Write(f[:])
	return err
}

// clusterID is empty if it is not known.
func (cfg *Config) clusterID() string {
	if cfg.ClusterID == nil {
		return ""
	}
	return cfg.ClusterID()
}
