package tcp

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// Config says who this process is and where the others are.
type Config struct {
	// Cluster is the cluster's name, at most 64 bytes. Processes of another name are refused.
	Cluster string
	// ClusterID, if not nil, returns the cluster's id, or "" while that is not known. Processes
	// with another id are refused. Goroutines of the provider call it.
	ClusterID func() string
	// Epoch numbers the lives of the cluster's memory: processes of another one are refused. 0 and
	// 1 are the first.
	Epoch uint64
	// Local is this process's id.
	Local rdmaio.NodeID
	// Incarnation is above that of every earlier process with this id.
	Incarnation uint64
	// Listen is the address, HOST:PORT, on which peers reach this process's memory. Port 0 lets the
	// system choose; see Provider.Addr.
	Listen string
	// Peers are the others' Listen addresses. Local may be among them and is passed over.
	Peers map[rdmaio.NodeID]string
	// Unreachable is how long a peer may leave requests, or the pings on an idle pair, without any
	// sign of life before the pair is called broken. What it takes in of a long write is one, so
	// that may take any time. 0: DefaultUnreachable.
	Unreachable time.Duration
	// TLS, if not nil, is used for all connections: a certificate for MemberName(Local, Cluster),
	// RootCAs and ClientCAs. Both ends verify.
	TLS *tls.Config
	// Notice, if not nil, is told when a connection to a peer fails or is refused, once for each
	// reason in a row. It is called by goroutines of the provider.
	Notice func(peer rdmaio.NodeID, what string)
}

// Defaults and bounds.
const (
	// DefaultUnreachable is long enough for a busy shared machine.
	DefaultUnreachable = 250 * time.Millisecond
	// SendQueueDepth is how many requests of one pair may be outstanding, or done and not retired.
	SendQueueDepth = 256
	// MaxPiece is the most that is placed of a write, or read, under one hold of the region's lock,
	// in bytes.
	MaxPiece = 64 << 10
	// MaxLocalAllocs bounds how often AllocLocal may be called.
	MaxLocalAllocs = contract.MaxLocalAllocs
	// MaxRegion bounds a region and a local allocation, in bytes.
	MaxRegion = 1 << 32
	// maxInbound bounds the connections served at one time, those in the handshake included.
	maxInbound = 4 * rdmaio.MaxNodes * rdmaio.MaxPDs

	maxClusterName   = 64
	maxMemoryName    = maxClusterName + 21 // with the epoch
	handshakePatient = 2 * time.Second
	backOffFirst     = time.Millisecond
	backOffMost      = 100 * time.Millisecond
	probeLast        = 128 * time.Millisecond // the last wait of a probe
	// an idle pair is pinged after this part of Unreachable
	pingAfter        = 3
	looksPerLimit    = 6 // looks that it takes at least to find a peer silent
	lookEvery        = int64(time.Millisecond)
	leastUnreachable = time.Millisecond
)

// MemberName is the DNS name that a member's certificate must be for.
func MemberName(id rdmaio.NodeID, cluster string) string {
	return fmt.Sprintf("replica-%d.%s", id, cluster)
}

// memory names the cluster and the epoch to the other processes.
func (c *Config) memory() string {
	if c.Epoch > 1 {
		return fmt.Sprintf("%s#%d", c.Cluster, c.Epoch)
	}
	return c.Cluster
}

func (c *Config) complete() error {
	if err := contract.CheckIDs("tcp", c.Local, c.Incarnation, slices.Sorted(maps.Keys(c.Peers))); err != nil {
		return err
	}
	if len(c.Cluster) > maxClusterName {
		return fmt.Errorf("tcp: cluster name of %d bytes: at most %d", len(c.Cluster), maxClusterName)
	}
	for id, address := range c.Peers {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return fmt.Errorf("tcp: address %q of peer %d is not HOST:PORT", address, id)
		}
	}
	c.Unreachable = cmp.Or(c.Unreachable, DefaultUnreachable)
	if c.Unreachable < leastUnreachable {
		return fmt.Errorf("tcp: unreachable after %v: choose at least 1ms", c.Unreachable)
	}
	if c.TLS != nil && (len(c.TLS.Certificates) == 0 && c.TLS.GetCertificate == nil || c.TLS.RootCAs == nil || c.TLS.ClientCAs == nil) {
		return errors.New("tcp: TLS needs a certificate, RootCAs and ClientCAs")
	}
	return nil
}
