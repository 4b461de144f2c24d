package tcp

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
)

// A process that knows its cluster's id sends it before its hello, as a hello to member 0 with the
// id in place of the name. The answer is sameCluster, or otherCluster with the reason. An earlier
// program refuses that hello and hangs up, and is then greeted without it.

// Verdicts on an id. They follow those on a hello.
const (
	sameCluster = refused + 1 + iota
	otherCluster
)

// errNoIDs: the peer runs an earlier program.
var errNoIDs = errors.New("its program knows no ids of clusters")

// clusterID is empty if it is not known.
func (c *Config) clusterID() string {
	if c.ClusterID == nil {
		return ""
	}
	return c.ClusterID()
}

// showID is the writer's part.
func (p *Provider) showID(conn io.ReadWriter) error {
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
	return errNoIDs
}

// readGreeting is the owner's part. It returns the hello that follows an id of its own cluster.
func (p *Provider) readGreeting(conn net.Conn) (hello, error) {
	h, err := readHello(conn)
	if err != nil || h.to != 0 {
		return h, err
	}
	a := answer{verdict: sameCluster}
	if own := p.cfg.clusterID(); own != "" && own != h.cluster {
		a = answer{verdict: otherCluster, text: fmt.Sprintf("this port belongs to the cluster with the id %s, not to %.16q", own, h.cluster)}
		err = errors.New(a.text)
		p.notice(0, fmt.Sprintf("a process of another cluster was refused: %v", err))
	}
	if _, unsent := conn.Write(a.encode()); err != nil || unsent != nil {
		return h, cmp.Or(err, unsent)
	}
	return readHello(conn)
}
