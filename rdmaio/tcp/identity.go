package tcp

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"

	"exchange/rdmaio"
)

// A process that knows its cluster's id sends the id before its hello, the frame that opens a
// connection. The id is encoded as a hello to member 0, with the id in place of the cluster's name.
// The answer is sameCluster, or otherCluster with a reason.

// These are a listener's answers to the cluster id that a dialling process sends before its hello
// frame. They share a field with the answers to the hello, so their values come after those.
const (
	sameCluster = refused + 1 + iota
	otherCluster
)

// clusterID returns the cluster's id, or "" if it is not known.
func (c *Config) clusterID() string {
	if c.ClusterID == nil {
		return ""
	}
	return c.ClusterID()
}

// sendClusterID sends the cluster's id on a new outbound connection, and checks the answer. It does
// nothing if the id is not known.
func (p *Provider) sendClusterID(conn io.ReadWriter) error {
	h := hello{from: p.cfg.Local, cluster: p.cfg.clusterID()}
	if h.cluster == "" {
		return nil
	}
	if _, err := conn.Write(h.encode()); err != nil {
		return err
	}
	a, err := readAnswer(conn)
	switch {
	case err != nil || a.verdict == sameCluster:
		return err
	case a.verdict == otherCluster:
		return errors.New(a.text)
	}
	return rdmaio.ErrOlderPeer // it has taken the id for a hello
}

// readGreeting reads the hello of an inbound connection. If the peer sends a cluster id first,
// readGreeting answers that frame, and returns an error if the id belongs to another cluster.
func (p *Provider) readGreeting(conn net.Conn) (hello, error) {
	h, err := readHello(conn)
	if err != nil || h.to != 0 {
		return h, err
	}
	a := answer{verdict: sameCluster}
	if own := p.cfg.clusterID(); own != "" && own != h.cluster {
		reason := fmt.Sprintf("this port belongs to the cluster with the id %s, not to %.16q", own, h.cluster)
		a = answer{verdict: otherCluster, text: reason}
		err = errors.New(a.text)
		p.notice(0, fmt.Sprintf("a process of another cluster was refused: %v", err))
	}
	if _, unsent := conn.Write(a.encode()); err != nil || unsent != nil {
		return h, cmp.Or(err, unsent)
	}
	return readHello(conn)
}
