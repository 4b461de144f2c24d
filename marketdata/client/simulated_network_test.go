package client

import (
	"context"
	"hash/fnv"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// This file has the network of the seeded test (seeds_test.go), which runs in simulated time. Each
// replica has the address 10.0.0.N, with N from 1.

const (
	feedPort, snapshotPort, requestPort, linePort = 1, 2, 3, 4
	latency                                       = time.Millisecond
)

func addressOf(replica int, port uint16) string {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(replica + 1)}), port).String()
}

func (w *world) replicaAt(address netip.AddrPort) *modelReplica {
	return w.replicas[address.Addr().As4()[3]-1]
}

// inbox holds what has arrived for the subscriber at one connection or socket.
type inbox struct {
	mu      sync.Mutex
	packets [][]byte
	err     error
	changed chan struct{}
}

// put adds a packet, or the error that follows all packets.
func (in *inbox) put(packet []byte, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(packet) > 0 && in.err == nil {
		in.packets = append(in.packets, packet)
	}
	if in.err == nil || err == net.ErrClosed {
		in.err = err
	}
	select {
	case in.changed <- struct{}{}:
	default:
	}
}

func (in *inbox) closed() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.err != nil
}

func (in *inbox) read(b []byte, timeout <-chan time.Time) (n int, err error) {
	for {
		in.mu.Lock()
		if err = in.err; len(in.packets) > 0 && err != net.ErrClosed {
			n, err = copy(b, in.packets[0]), nil
			in.packets[0] = in.packets[0][n:]
			if len(in.packets[0]) == 0 {
				in.packets = in.packets[1:]
			}
		}
		in.mu.Unlock()
		if n > 0 || err != nil {
			return n, err
		}
		select {
		case <-in.changed:
		case <-timeout:
			return 0, os.ErrDeadlineExceeded
		}
	}
}

// modelConn is a TCP connection. The embedded interface is nil: the client needs no other methods.
type modelConn struct {
	net.Conn
	inbox
	deadline time.Time

	// The world's lock guards the replica's side.
	world   *world
	replica *modelReplica
	port    uint16
	request []byte
	link
}

func (w *world) dial(ctx context.Context, address string) (net.Conn, error) {
	if !sleep(ctx, latency) {
		return nil, ctx.Err()
	}
	at := netip.MustParseAddrPort(address)
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &modelConn{world: w, replica: w.replicaAt(at), port: at.Port()}
	c.changed = make(chan struct{}, 1)
	if c.replica.fault == dead || w.offline {
		return nil, syscall.ECONNREFUSED
	}
	c.replica.conns = append(c.replica.conns, c)
	return c, nil
}

func (c *modelConn) SetReadDeadline(t time.Time) error {
	c.deadline = t
	return nil
}

func (c *modelConn) Read(b []byte) (int, error) {
	if c.deadline.IsZero() {
		return c.read(b, nil)
	}
	return c.read(b, time.After(time.Until(c.deadline)))
}

func (c *modelConn) Write(b []byte) (int, error) {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	c.request = append(c.request, b...)
	c.world.soon(c.replica)
	return len(b), nil
}

func (c *modelConn) Close() error {
	c.put(nil, net.ErrClosed)
	return nil
}

// hangUp closes the replica's side.
func (c *modelConn) hangUp() { c.put(nil, io.EOF) }

// modelSocket is a UDP socket of the subscriber.
type modelSocket struct {
	inbox
	world *world
}

type modelRequest struct {
	from     *modelSocket
	datagram []byte
}

func (w *world) listen(address, _ string) (socket, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := &modelSocket{world: w}
	s.changed = make(chan struct{}, 1)
	if address != "" {
		w.replicaAt(netip.MustParseAddrPort(address)).line = s
	}
	return s, nil
}

func (s *modelSocket) ReadFromUDPAddrPort(b []byte) (int, netip.AddrPort, error) {
	n, err := s.read(b, nil)
	return n, netip.AddrPort{}, err
}

func (s *modelSocket) WriteToUDPAddrPort(b []byte, to netip.AddrPort) (int, error) {
	w := s.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if r := w.replicaAt(to); r.fault != dead && !w.loses(r, b) {
		r.requests = append(r.requests, modelRequest{s, b})
		w.soon(r)
	}
	return len(b), nil
}

func (s *modelSocket) Close() error {
	s.put(nil, net.ErrClosed)
	return nil
}

// soon lets a replica handle its input when that has crossed the network.
func (w *world) soon(r *modelReplica) {
	time.AfterFunc(latency+time.Duration(r.place)*time.Microsecond, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		r.serve()
	})
}

// loses decides whether a datagram is lost. It draws no random number, so that the result does not
// depend on the order in which goroutines run.
func (w *world) loses(r *modelReplica, datagram []byte) bool {
	h := fnv.New32a()
	h.Write(strconv.AppendInt([]byte{byte(r.place)}, time.Now().UnixNano()+int64(w.seed), 10))
	h.Write(datagram)
	return w.offline || h.Sum32()>>8%100 < w.lossPercent
}
